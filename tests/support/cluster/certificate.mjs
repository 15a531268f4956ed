// Certificates that tests make by openssl.
import { run } from './sh.mjs';

const FAKETIME = '/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1';

/** Writes PATH.crt and PATH.key, signed by itself, for one name or a list of names. days: its life; since: its age in days. */
export function makeCertificate(path, name, { days = 90, since = 0 } = {}) {
  const [cert, key] = [`${path}.crt`, `${path}.key`];
  const names = [name].flat();
  run('env', [`LD_PRELOAD=${FAKETIME}`, `FAKETIME=-${since}d`, 'openssl', 'req', '-x509', '-nodes',
    '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-days', String(days), '-subj',
    `/CN=${names[0]}`, '-addext', `subjectAltName=DNS:${names.join(',DNS:')}`, '-keyout', key, '-out', cert]);
  return { cert, key };
}
