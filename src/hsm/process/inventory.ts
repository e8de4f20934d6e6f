import pkcs11 from 'pkcs11js';
import type { TokenInventory } from '../token.ts';
import { type Cryptoki, CryptokiError, type Handle } from './cryptoki.ts';

const OBJECTS_MAX = 1_000;
const OBJECTS_AT_ONCE = 16;

const classes: Readonly<Record<number, string>> = {
  [pkcs11.CKO_DATA]: 'data',
  [pkcs11.CKO_CERTIFICATE]: 'certificate',
  [pkcs11.CKO_PUBLIC_KEY]: 'public key',
  [pkcs11.CKO_PRIVATE_KEY]: 'private key',
  [pkcs11.CKO_SECRET_KEY]: 'secret key',
};

/** Whether an object is of a class that users store. Modules also have built-in objects. */
const isStored = (objectClass: number): boolean => classes[objectClass] !== undefined;

/** Lists the objects in a token without their values, because an unknown key may be able to decrypt secrets. */
export function inventoryOf(cryptoki: Cryptoki, slot: Handle, session: Handle): TokenInventory {
  const info = cryptoki.call('C_GetTokenInfo', (m) => m.C_GetTokenInfo(slot));
  const objects: { readonly kind: string; readonly label: string }[] = [];
  cryptoki.call('C_FindObjectsInit', (m) =>
    m.C_FindObjectsInit(session, [{ type: pkcs11.CKA_TOKEN, value: true }]),
  );
  const handles: Handle[] = [];
  try {
    for (;;) {
      const some = cryptoki.call('C_FindObjects', (m) => m.C_FindObjects(session, OBJECTS_AT_ONCE));
      handles.push(...some);
      if (some.length === 0 || handles.length >= OBJECTS_MAX) break;
    }
  } finally {
    cryptoki.call('C_FindObjectsFinal', (m) => m.C_FindObjectsFinal(session));
  }
  for (const handle of handles) {
    const objectClass = numberIn(cryptoki.attribute(session, handle, pkcs11.CKA_CLASS));
    if (!isStored(objectClass)) continue;
    objects.push({ kind: classes[objectClass] ?? '', label: labelOf(cryptoki, session, handle) });
  }
  const { major, minor } = info.firmwareVersion;
  return { firmware: `${major}.${minor}`, pinCharsMax: info.maxPinLen, objects };
}

/** Returns the attributes that define the permitted uses of a key. Unknown ones are left out. */
export function attributesOfKey(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
): Readonly<Record<string, boolean>> {
  const found: Record<string, boolean> = {};
  for (const [name, type] of Object.entries(reportedAttributes)) {
    try {
      const [value] = cryptoki.attribute(session, key, type);
      if (value !== undefined) found[name] = value !== 0;
    } catch (error) {
      if (!(error instanceof CryptokiError)) throw error;
    }
  }
  return found;
}

const reportedAttributes: Readonly<Record<string, number>> = {
  token: pkcs11.CKA_TOKEN,
  private: pkcs11.CKA_PRIVATE,
  sensitive: pkcs11.CKA_SENSITIVE,
  alwaysSensitive: pkcs11.CKA_ALWAYS_SENSITIVE,
  extractable: pkcs11.CKA_EXTRACTABLE,
  neverExtractable: pkcs11.CKA_NEVER_EXTRACTABLE,
  local: pkcs11.CKA_LOCAL,
  modifiable: pkcs11.CKA_MODIFIABLE,
  // The binding lacks this constant (PKCS#11 v2.40, `pkcs11t.h`).
  copyable: 0x171,
  encrypt: pkcs11.CKA_ENCRYPT,
  decrypt: pkcs11.CKA_DECRYPT,
  wrap: pkcs11.CKA_WRAP,
  unwrap: pkcs11.CKA_UNWRAP,
  sign: pkcs11.CKA_SIGN,
  derive: pkcs11.CKA_DERIVE,
};

/** Finds objects by label alone. The label is read back, because callers may destroy what a careless module returns. */
export function labelled(cryptoki: Cryptoki, session: Handle, label: string): readonly Handle[] {
  return cryptoki
    .find(session, [{ type: pkcs11.CKA_LABEL, value: label }])
    .filter(
      (object) => cryptoki.attribute(session, object, pkcs11.CKA_LABEL).toString('utf8') === label,
    );
}

export function labelOf(cryptoki: Cryptoki, session: Handle, handle: Handle): string {
  try {
    return cryptoki.attribute(session, handle, pkcs11.CKA_LABEL).toString('utf8');
  } catch (error) {
    if (error instanceof CryptokiError) return '';
    throw error;
  }
}

/** Reads a `CK_ULONG` in this machine's byte order. The values of classes are small. */
function numberIn(bytes: Buffer): number {
  return bytes.length >= 4 ? bytes.readUInt32LE(0) : -1;
}
