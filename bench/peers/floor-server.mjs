// The least that a vault in Node does: it speaks TLS and JSON, syncs writes to a log, records each request in 2 KB, and
// holds the values in a map. It has no peers, encryption or policies. It is JavaScript, because Node would load a compiler
// for TypeScript. It prints its port.
//
//   node floor-server.mjs KEY_AND_CERTIFICATE FOLDER [h2]
import { openSync, readFileSync, writeSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

const [pemFile, folder, protocol] = process.argv.slice(2);
const pem = readFileSync(pemFile);
const log = await open(join(folder, 'floor.log'), 'a');
const audit = openSync(join(folder, 'floor.audit'), 'a');
const values = new Map();

async function respond(request, response) {
  const body = await text(request);
  if (body !== '') {
    await log.write(body);
    await log.datasync();
    values.set(request.url, JSON.parse(body));
  }
  writeSync(audit, JSON.stringify({ path: request.url, headers: request.headers }).padEnd(2_000));
  response.end(JSON.stringify({ data: values.get(request.url) }));
}

// Over HTTP/2 it serves only reads. As in a vault, a status is not recorded.
function read(stream, headers) {
  if (!headers[':path'].endsWith('status')) writeSync(audit, JSON.stringify(headers).padEnd(2_000));
  stream.on('error', () => {});
  stream.respond({ 'content-type': 'application/json' });
  stream.end(JSON.stringify({ data: { path: headers[':path'] } }));
}

const tls = { key: pem, cert: pem };
const server =
  protocol === 'h2'
    ? createSecureServer(tls).on('stream', read)
    : createServer(tls, (request, response) => void respond(request, response));
server.listen(0, '127.0.0.1', () => console.log(server.address().port));
// The parent process has ended.
process.stdin.on('end', () => process.exit()).resume();
