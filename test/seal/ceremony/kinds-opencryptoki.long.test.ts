import { afterAll, describe } from 'vitest';
import { holdsEveryKind } from '../../harness/held-kinds.ts';
import { OpenCryptokiToken, openCryptokiUsable } from '../../harness/opencryptoki-token.ts';
import { softHsmInstalled } from '../../harness/softhsm.ts';

/** A module that differs as much as possible: other mechanisms, RSA keys, PINs of eight characters that lock. */
describe.skipIf(!softHsmInstalled || !openCryptokiUsable)(
  'a cluster with openCryptoki as its second HSM',
  () => {
    let token: OpenCryptokiToken | undefined;
    afterAll(() => token?.[Symbol.asyncDispose]());
    holdsEveryKind(async () => {
      token = await OpenCryptokiToken.open();
      return token.address;
    });
  },
);
