// The least that `kv get` does in Node: one request over HTTP/2 and TLS. It is CommonJS, which starts faster.
//
//   node floor-command.cjs PATH
const { readFileSync } = require('node:fs');
const { connect } = require('node:http2');

const { STRONGROOM_ADDR, STRONGROOM_CACERT, STRONGROOM_TOKEN } = process.env;
const request = connect(STRONGROOM_ADDR, { ca: readFileSync(STRONGROOM_CACERT) }).request({
  ':path': `/v1/${process.argv[2]}`,
  'x-vault-token': STRONGROOM_TOKEN,
});
request.on('response', ({ ':status': status }) => {
  request.on('end', () => process.exit(status === 200 ? 0 : 1)).pipe(process.stdout);
});
