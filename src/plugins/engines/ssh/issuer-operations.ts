import { newKeyPair, softwareKey } from '../../../formats/key-pairs/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  bindManagedKey,
  defineOperation,
  type ManagedKeys,
  type MessageOf,
  type MessageSpec,
  message,
  type Operation,
  type ProcedureContext,
  requesterOf,
  revision,
  type WritesMount,
} from '../../../vault/index.ts';
import { mountField as mount, warningsField as warnings } from '../common-fields.ts';
import {
  addIssuer,
  deleteAllIssuers,
  deleteIssuer,
  hasSameKey,
  type Issuer,
  issuerIdOf,
  issuerList,
  newIssuer,
  otherNamesOfIssuer,
  renameIssuer,
  requireIssuer,
  setDefault,
} from './issuers.ts';
import { keyTypeOf, newKeyFields } from './key-choice.ts';
import { readPrivateKey } from './openssh/private-key.ts';
import { lineOf, publicKeyOf, readPublicKey } from './openssh/public-key.ts';

const engine = 'ssh';
const issuerRef = {
  type: 'string',
  max: 128,
  about: 'An issuer: its id, its name or "default"',
  otherNames: otherNamesOfIssuer,
} as const;
const issuerName = { type: 'string', max: 128, about: 'Name of the issuer' } as const;

const keyFields = {
  privateKey: {
    type: 'string',
    sensitive: true,
    max: 65_536,
    about: 'Your own private key in PEM or OpenSSH format; empty: create a new one',
  },
  publicKey: { type: 'string', max: 65_536, about: 'The public key (optional)' },
  managedKeyName: { type: 'string', max: 128, about: 'The name of a managed key in an HSM' },
  managedKeyId: { type: 'string', max: 64, about: 'The id of a managed key in an HSM' },
  generateSigningKey: { type: 'bool', optional: true, about: 'Whether to create a new key' },
  ...newKeyFields,
} as const satisfies MessageSpec;

const issuerResponse = {
  issuerId: { type: 'string', about: 'Its id' },
  issuerName: { type: 'string', about: 'The name' },
  publicKey: { type: 'string', about: 'The public key of the CA in OpenSSH format' },
} as const satisfies MessageSpec;

const listedIssuer = message('SshListedIssuer', {
  id: { type: 'string', httpName: [], about: 'Its id' },
  issuerName: issuerResponse.issuerName,
  isDefault: { type: 'bool', about: 'Roles without an issuer use this one' },
  publicKey: issuerResponse.publicKey,
});

function report({ id, name, publicKey }: Issuer) {
  return { issuerId: id, issuerName: name, publicKey };
}

export function issuerOperations(managed: ManagedKeys): readonly Operation[] {
  return [...authorityOperations(managed), ...eachIssuer(), ...defaultIssuer(), ...publicKeys()];
}

/** The operations for the default SSH issuer, which is the only one in most mounts. */
function authorityOperations(managed: ManagedKeys): readonly Operation[] {
  const shared = { pathTemplate: '{mount}/config/ca', engine } as const;
  return [
    defineOperation({
      ...shared,
      name: 'ssh.putAuthority',
      summary: 'Creates or imports the default signing key, if there is none',
      capability: 'update',
      addsData: true,
      request: { mount, ...keyFields },
      response: { revision, ...issuerResponse, warnings },
      run: {
        kind: 'procedure',
        handle: (c, request) => submit(c, request, { managed, name: '', add: addDefault }),
      },
    }),
    defineOperation({
      ...shared,
      name: 'ssh.getAuthority',
      summary: 'Shows the public key of the default issuer',
      capability: 'read',
      request: { mount },
      response: { revision, ...issuerResponse },
      run: { kind: 'read', handle: (c) => report(requireIssuer(c, 'default')) },
    }),
    defineOperation({
      ...shared,
      name: 'ssh.deleteAuthority',
      summary: 'Deletes the keys of all issuers',
      capability: 'delete',
      request: { mount },
      response: { revision },
      run: {
        kind: 'write',
        handle(c) {
          deleteAllIssuers(c);
          return {};
        },
      },
    }),
    defineOperation({
      name: 'ssh.importIssuer',
      summary: 'Creates or imports another signing key',
      pathTemplate: '{mount}/issuers/import',
      http: { alsoAt: ['{mount}/issuers/import/{issuerName}'] },
      engine,
      capability: 'update',
      addsData: true,
      request: {
        mount,
        issuerName,
        ...keyFields,
        setDefault: { type: 'bool', about: 'Make it the default issuer' },
      },
      response: { revision, ...issuerResponse },
      run: {
        kind: 'procedure',
        handle: (c, request) =>
          submit(c, request, {
            managed,
            name: request.issuerName,
            add: (at, issuer) => report(addIssuer(at, issuer, request.setDefault)),
          }),
      },
    }),
  ];
}

/** Adds the first default issuer. Replacing it would lock everybody out of the hosts that trust only the previous one. */
function addDefault(c: WritesMount, issuer: Issuer) {
  const { defaultId } = issuerList(c);
  if (defaultId !== '' && !hasSameKey(requireIssuer(c, defaultId), issuer))
    throw invalidRequest(
      'keys are already configured: add another at issuers/import with set_default=true',
    );
  return report(addIssuer(c, issuer, true));
}

async function submit(
  c: ProcedureContext,
  request: MessageOf<typeof keyFields>,
  {
    managed,
    name,
    add,
  }: {
    readonly managed: ManagedKeys;
    readonly name: string;
    readonly add: (c: WritesMount, issuer: Issuer) => ReturnType<typeof report>;
  },
) {
  const { mount: at, nowMs } = c;
  const named = request.managedKeyId || request.managedKeyName;
  const created =
    named === ''
      ? newIssuer(await submittedKey(c, request), name, nowMs, request.publicKey)
      : undefined;
  const { result } = await c.transact(
    (storage) => {
      const issuer =
        created ??
        newIssuer(bindManagedKey(c, managed.find(storage, at, named), 'sign'), name, nowMs);
      return add({ storage, mount: at }, issuer);
    },
    { answer: (result) => result },
  );
  return result;
}

/** @throws StrongroomError `request.invalid` */
async function submittedKey(
  c: ProcedureContext,
  request: MessageOf<typeof keyFields>,
): Promise<Uint8Array> {
  const { privateKey, publicKey, generateSigningKey } = request;
  const isProvided = privateKey !== '' || publicKey !== '';
  if (generateSigningKey === true && isProvided)
    throw invalidRequest('Set either your own keys or generate_signing_key, not both');
  if (!isProvided && generateSigningKey !== false)
    return await newKeyPair(keyTypeOf(request, 'rsa-4096'), requesterOf(c));
  if (privateKey === '')
    throw invalidRequest('Set private_key, or generate a key with generate_signing_key');
  const pkcs8 = readPrivateKey(privateKey);
  const own = lineOf(publicKeyOf(softwareKey(pkcs8).publicKey));
  if (publicKey !== '' && lineOf(readPublicKey(publicKey)) !== own)
    throw invalidRequest('public_key does not match private_key');
  // Control characters are rejected, because the key is served in a file of trusted keys, where a second line would be
  // another trusted key.
  if (/\p{Cc}/u.test(publicKey.trim()))
    throw invalidRequest('public_key must be a single line: type, key and comment');
  return pkcs8;
}

function eachIssuer(): readonly Operation[] {
  const variant = {
    pathTemplate: '{mount}/issuer/{issuerRef}',
    engine,
    request: { mount, issuerRef },
  } as const;
  return [
    defineOperation({
      name: 'ssh.listIssuers',
      summary: 'Lists the issuers',
      pathTemplate: '{mount}/issuers',
      engine,
      capability: 'list',
      http: { keyedBy: 'id' },
      request: { mount },
      response: {
        revision,
        issuers: {
          type: {
            list: {
              message: listedIssuer,
            },
          },
          about: 'Sorted by id',
        },
      },
      run: {
        kind: 'read',
        handle(c) {
          const { defaultId, names } = issuerList(c);
          const issuers = Object.keys(names)
            .sort()
            .map((id) => {
              const { name, publicKey } = requireIssuer(c, id);
              return { id, issuerName: name, isDefault: id === defaultId, publicKey };
            });
          return { issuers };
        },
      },
    }),
    defineOperation({
      ...variant,
      name: 'ssh.getIssuer',
      summary: 'Shows an issuer',
      capability: 'read',
      response: { revision, ...issuerResponse },
      run: { kind: 'read', handle: (c, request) => report(requireIssuer(c, request.issuerRef)) },
    }),
    defineOperation({
      ...variant,
      name: 'ssh.renameIssuer',
      summary: 'Renames an issuer; roles that use the old name no longer sign',
      capability: 'update',
      request: { mount, issuerRef, issuerName },
      response: { revision, ...issuerResponse },
      run: {
        kind: 'write',
        handle(c, request) {
          if (request.issuerName === '') throw invalidRequest('issuer_name is missing');
          return report(renameIssuer(c, requireIssuer(c, request.issuerRef), request.issuerName));
        },
      },
    }),
    defineOperation({
      ...variant,
      name: 'ssh.deleteIssuer',
      summary: 'Deletes an issuer with its key, if it exists',
      capability: 'delete',
      response: { revision },
      run: {
        kind: 'write',
        handle(c, request) {
          const id = issuerIdOf(c, request.issuerRef);
          if (id !== undefined) deleteIssuer(c, id);
          return {};
        },
      },
    }),
  ];
}

function defaultIssuer(): readonly Operation[] {
  const shared = { pathTemplate: '{mount}/config/issuers', engine } as const;
  const field = {
    type: 'string',
    max: 128,
    about: 'Sets the default issuer',
  } as const;
  return [
    defineOperation({
      ...shared,
      name: 'ssh.getDefaultIssuer',
      summary: 'Shows the default issuer',
      capability: 'read',
      request: { mount },
      response: { revision, default: field },
      run: { kind: 'read', handle: (c) => ({ default: requireIssuer(c, 'default').id }) },
    }),
    defineOperation({
      ...shared,
      name: 'ssh.setDefaultIssuer',
      setting: { isOfKeys: true },
      summary: 'Sets the default issuer',
      capability: 'update',
      request: { mount, default: field },
      response: { revision, default: field },
      run: {
        kind: 'write',
        handle(c, request) {
          if (request.default === '' || request.default === 'default')
            throw invalidRequest('Name the issuer by its own name or id');
          const { id } = requireIssuer(c, request.default);
          setDefault(c, id);
          return { default: id };
        },
      },
    }),
  ];
}

/** The operations that return the issuers' public keys. They need no token, because a new host has none yet. */
function publicKeys(): readonly Operation[] {
  const shared = {
    engine,
    access: 'anonymous',
    capability: 'read',
    response: { revision, publicKey: issuerResponse.publicKey },
    http: {
      rawAnswer: ({ publicKey }: { readonly publicKey?: unknown }) => ({
        type: 'text/plain',
        body: `${String(publicKey).trimEnd()}\n`,
      }),
    },
  } as const;
  return [
    defineOperation({
      ...shared,
      name: 'ssh.getPublicKey',
      summary: 'Returns the public key of the default issuer; needs no token',
      pathTemplate: '{mount}/public_key',
      local: { by: 'mount' },
      request: { mount },
      run: { kind: 'read', handle: (c) => ({ publicKey: requireIssuer(c, 'default').publicKey }) },
    }),
    defineOperation({
      ...shared,
      name: 'ssh.getIssuerPublicKey',
      summary: 'Returns the public key of an issuer; needs no token',
      pathTemplate: '{mount}/issuer/{issuerRef}/public_key',
      local: { by: 'mount' },
      request: { mount, issuerRef },
      run: {
        kind: 'read',
        handle: (c, request) => ({ publicKey: requireIssuer(c, request.issuerRef).publicKey }),
      },
    }),
  ];
}
