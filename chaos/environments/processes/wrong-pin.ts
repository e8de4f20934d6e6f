import { readdir } from 'node:fs/promises';
import { SecretBytes, utf8Bytes } from '../../../src/lib/index.ts';
import { describePin } from '../../../src/seal/index.ts';

/**
 * Returns a wrong PIN for the SoftHSM tokens in a folder. One PIN in 256 has the same tag as the right one, which the
 * cluster would then refuse until an operator steps in. Such PINs are skipped.
 */
export async function wrongPinFor(
  directory: string,
  clusterId: string,
  pin: string,
): Promise<string> {
  // SoftHSM names a token's folder by a UUID, whose second half is the serial number.
  const serials = (await readdir(directory, { recursive: true })).flatMap(
    (path) => /-([\da-f]{4})-([\da-f]{12})$/.exec(path)?.slice(1).join('') ?? [],
  );
  const tagsOf = (text: string) =>
    Promise.all(
      serials.map(async (serial) => {
        using bytes = SecretBytes.take(utf8Bytes(text));
        return (await describePin(clusterId, serial, bytes, undefined)).tag;
      }),
    );
  const right = await tagsOf(pin);
  for (let wrong = `${pin}0`; ; wrong += '0')
    if ((await tagsOf(wrong)).every((tag, at) => tag !== right[at])) return wrong;
}
