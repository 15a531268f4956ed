// As much of HTTP/2 (RFC 9113) and HPACK (RFC 7541) as small requests to nginx need.
// With node:http2, the replay would take more CPU time than the BFFs, and two cores could not run both.
import assert from 'node:assert/strict';

const TYPE = { data: 0, headers: 1, reset: 3, settings: 4, goAway: 7, windowUpdate: 8 };
const FLAG = { endStream: 1, ack: 1, endHeaders: 4 };
const FRAME_HEADER_BYTES = 9;
/** ":status: 200" from the static table. Any other form counts as a failure. */
const STATUS_200 = 0x88;
const LITERAL_FIELD = Buffer.of(0);
const ONE_GIB = Buffer.of(0x40, 0, 0, 0);

function frame(type, flags, streamId, payload = Buffer.alloc(0)) {
  const bytes = Buffer.allocUnsafe(FRAME_HEADER_BYTES + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes.set([type, flags], 3);
  bytes.writeUInt32BE(streamId, 5);
  bytes.set(payload, FRAME_HEADER_BYTES);
  return bytes;
}

const PREFACE = Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), frame(TYPE.settings, 0, 0), frame(TYPE.windowUpdate, 0, 0, ONE_GIB)]);

function literal(text) {
  const bytes = Buffer.from(text);
  assert.ok(bytes.length < 127, `the length of "${text}" must fit into one byte`);
  return Buffer.of(bytes.length, ...bytes);
}

/** The pseudo-headers must come first. */
export const encodeHeaders = (headers) => Buffer.concat(Object.entries(headers).flatMap(([name, value]) => [LITERAL_FIELD, literal(name), literal(value)]));

export class Session {
  isOpen = true;
  #socket;
  #unread = Buffer.alloc(0);
  #streams = new Map();
  #nextId = 1;

  constructor(socket) {
    this.#socket = socket;
    socket.on('data', (chunk) => this.#read(chunk));
    socket.on('error', () => undefined); // "close" follows
    socket.on('close', () => {
      this.isOpen = false;
      for (const id of this.#streams.keys()) this.#end(id, 'closed');
    });
    socket.write(PREFACE);
  }

  /** `headers` come from `encodeHeaders`. Resolves with "ok", "error", "closed" or "timeout". */
  request({ headers, body }, timeoutMs) {
    const id = this.#nextId;
    this.#nextId += 2;
    const head = frame(TYPE.headers, FLAG.endHeaders | (body ? 0 : FLAG.endStream), id, headers);
    this.#socket.write(body ? Buffer.concat([head, frame(TYPE.data, FLAG.endStream, id, body)]) : head);
    return new Promise((resolve) => this.#streams.set(id, { resolve, timer: setTimeout(() => this.#end(id, 'timeout'), timeoutMs) }));
  }

  #read(chunk) {
    let bytes = Buffer.concat([this.#unread, chunk]);
    while (bytes.length >= FRAME_HEADER_BYTES) {
      const size = FRAME_HEADER_BYTES + bytes.readUIntBE(0, 3);
      if (bytes.length < size) break;
      this.#receive(bytes[3], bytes[4], bytes.readUInt32BE(5), bytes.subarray(FRAME_HEADER_BYTES, size));
      bytes = bytes.subarray(size);
    }
    this.#unread = bytes;
  }

  #receive(type, flags, id, payload) {
    if (type === TYPE.settings && !(flags & FLAG.ack)) this.#socket.write(frame(TYPE.settings, FLAG.ack, 0));
    if (type === TYPE.goAway) this.isOpen = false;

    const stream = this.#streams.get(id);
    if (!stream) return;
    if (type === TYPE.headers) stream.outcome = payload[0] === STATUS_200 ? 'ok' : 'error';
    if (type === TYPE.reset) this.#end(id, 'error');
    else if (flags & FLAG.endStream) this.#end(id, stream.outcome);
  }

  #end(id, outcome) {
    const { resolve, timer } = this.#streams.get(id);
    this.#streams.delete(id);
    clearTimeout(timer);
    resolve(outcome);
  }
}
