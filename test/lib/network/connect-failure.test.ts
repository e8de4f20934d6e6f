import { expect, test } from 'vitest';
import { whyNoResponse } from '../../../src/lib/index.ts';

test.each([
  [{ code: 'SELF_SIGNED_CERT_IN_CHAIN' }, 'not issued by a trusted CA'],
  [{ code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' }, 'not issued by a trusted CA'],
  [{ code: 'HANDSHAKE_NO_SSL_SUPPORT' }, 'it does not speak TLS'],
  [{ code: 'ERR_SSL_WRONG_VERSION_NUMBER' }, 'it does not speak TLS'],
  [{ cause: { code: 'ERR_TLS_CERT_ALTNAME_INVALID' } }, 'for this address'],
  [{ errors: [{ code: 'ECONNREFUSED' }, {}] }, 'the connection was refused (ECONNREFUSED)'],
  [{ code: 'ECONNRESET' }, 'it cannot be reached (ECONNRESET)'],
  [{ code: 'ABORT_ERR' }, 'the request timed out'],
  [new Error('secret'), 'the request timed out'],
  [undefined, 'the request timed out'],
])('%j says why no server answers', (error, why) => {
  expect(whyNoResponse(error)).toContain(why);
});
