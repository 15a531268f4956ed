// What a page's fetch resolves with. The client accepts such a stand-in, and Node's own Response is costly, because each body gets a stream.

export class Reply {
  #body;

  /**
   * @param {import('node:http2').IncomingHttpHeaders} headers
   * @param {Buffer} body
   */
  constructor(headers, body) {
    this.status = headers[':status'];
    this.ok = this.status >= 200 && this.status < 300;
    this.headers = { get: (name) => headers[name.toLowerCase()] ?? null };
    this.#body = body;
  }

  async json() {
    return JSON.parse(this.#body);
  }
}
