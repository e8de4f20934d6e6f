import {
  defineOperation,
  latestRule,
  type MessageOf,
  type Operation,
  type Plugin,
  type ProcedureContext,
} from '../../../../vault/index.ts';
import type { CrlFiles } from '../crl/crl-files.ts';
import { failure, refused } from '../errors.ts';
import { readIssuer, requireSigning } from '../issuers.ts';
import { mount } from '../messages.ts';
import { deleteRecord } from '../mount-records.ts';
import { chainOf } from '../plan-certificate.ts';
import { kinds } from '../records.ts';
import { requireRole } from '../roles.ts';
import { defaultRoleOf, type ScepConfig, scepConfig, scepConfigOperations } from './scep-config.ts';

/** The maximum size of a SCEP message: five times that of a request with a 4096-bit key and a chain. */
const MESSAGE_BYTES_MAX = 48 * 1024;

const role = {
  type: 'string',
  max: 128,
  about: 'The role; empty: the one in default_path_policy',
} as const;

const response = {
  type: { type: 'string', about: 'Media type of the body' },
  body: { type: 'bytes', sensitive: true, about: "The response in SCEP's format" },
  failure: { type: 'string', about: 'Why the message failed; empty: it succeeded' },
} as const;

const rawAnswer = ({ type, body }: MessageOf<typeof response>) => ({ type, body });

/** The endings that devices add to the SCEP address that people type. */
const ENDINGS = ['', '/pkiclient.exe', '/cgi-bin/pkiclient.exe'];
const [pathTemplate = '', ...alsoAt] = ['{mount}/scep', '{mount}/roles/{role}/scep'].flatMap(
  (path) => ENDINGS.map((ending) => `${path}${ending}`),
);

const shared = {
  engine: 'pki',
  access: 'anonymous',
  pathTemplate,
  alsoInPath: ['role'],
  policyPath: (request: { readonly mount: string; readonly role: string }) =>
    request.role === '' ? `${request.mount}/scep` : `${request.mount}/roles/${request.role}/scep`,
  response: response,
} as const;

/**
 * SCEP (RFC 8894), by which routers, phones and device management get and renew certificates. The code for messages is
 * loaded with the first request.
 */
export function scepOperations(crlFiles: CrlFiles): readonly Operation[] {
  const answerTo = async (c: ProcedureContext, target: ScepTarget, message: Uint8Array) => {
    if (message.length > MESSAGE_BYTES_MAX)
      throw refused(`A SCEP message must be at most ${MESSAGE_BYTES_MAX} bytes`);
    const { handleMessage } = await import('./handle-message.ts');
    const answered = await handleMessage(c, { ...target, message, crlFiles });
    return {
      type: 'application/x-pki-message',
      body: answered.message,
      failure: answered.failure,
    };
  };
  return [
    ...scepConfigOperations,
    defineOperation({
      ...shared,
      name: 'pki.scepGet',
      summary: 'Responds to SCEP clients that use GET',
      capability: 'read',
      http: { alsoAt, rawAnswer },
      request: {
        mount,
        role,
        operation: {
          type: 'string',
          max: 64,
          about: '"GetCACaps", "GetCACert" or "PKIOperation"',
        },
        message: {
          type: 'string',
          max: 2 * MESSAGE_BYTES_MAX,
          sensitive: true,
          about: 'The message in base64, for PKIOperation',
        },
      },
      run: {
        kind: 'procedure',
        async handle(c, request) {
          const target = await targetOf(c, request.role);
          if (request.operation === 'GetCACaps')
            return { type: 'text/plain', body: Buffer.from(capabilitiesOf(target.config)) };
          if (request.operation === 'GetCACert') {
            const { authoritiesFor } = await import('./handle-message.ts');
            const body = await authoritiesFor(c, target.issuerId, target.chain);
            return { type: 'application/x-x509-ca-ra-cert', body };
          }
          if (request.operation !== 'PKIOperation')
            throw refused('Send operation=GetCACaps, GetCACert or PKIOperation');
          // Spaces in the base64 become "+" again, because some clients don't encode that character in the query.
          const message = Buffer.from(request.message.replaceAll(' ', '+'), 'base64');
          return await answerTo(c, target, message);
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'pki.scepPost',
      summary: 'Responds to a message of a SCEP client',
      capability: 'update',
      makesNew: true,
      http: { alsoAt, rawAnswer, bodyField: 'message' },
      request: {
        mount,
        role,
        message: { type: 'bytes', max: MESSAGE_BYTES_MAX, sensitive: true, about: 'In DER or BER' },
      },
      run: {
        kind: 'procedure',
        handle: async (c, request) => answerTo(c, await targetOf(c, request.role), request.message),
      },
    }),
  ];
}

interface ScepTarget {
  readonly role: string;
  readonly config: ScepConfig;
  readonly issuerId: string;
  /** Certificates of the issuer and those above it, in DER, nearest first. */
  readonly chain: readonly Uint8Array[];
}

/**
 * Reads the configuration, role and issuer that a SCEP request uses.
 * @throws StrongroomError `pki.not-found` if SCEP is off, `request.invalid`
 */
async function targetOf(c: ProcedureContext, requested: string): Promise<ScepTarget> {
  const { result } = await c.transact((storage) => {
    const at = { storage, mount: c.mount };
    const config = scepConfig.current(at);
    if (!config.enabled)
      throw failure(
        'pki.not-found',
        'SCEP is not enabled for this mount: set enabled at config/scep',
      );
    const name = requested || defaultRoleOf(config);
    if (name === undefined) throw refused('Name a role in the URL, such as pki/roles/ROLE/scep');
    const { issuerRef } = requireRole(at, name);
    const issuer = requireSigning(at, issuerRef, 'issuing-certificates');
    const chain = chainOf(at, issuer).slice(0, config.restrictCaChainToIssuer ? 1 : undefined);
    return { role: name, config, issuerId: issuer.id, chain };
  });
  return result;
}

/** Lists the features that SCEP clients may use (GetCACaps, RFC 8894 3.5.2). */
function capabilitiesOf({
  allowedEncryptionAlgorithms: ciphers,
  allowedDigestAlgorithms: digests,
}: ScepConfig): string {
  const hasAes = ciphers.some((name) => name.startsWith('aes'));
  const known: readonly (readonly [name: string, isOffered: boolean])[] = [
    ['AES', hasAes],
    ['DES3', ciphers.includes('3des-cbc')],
    ['POSTPKIOperation', true],
    ['Renewal', true],
    ['SHA-1', digests.includes('sha-1')],
    ['SHA-256', digests.includes('sha-256')],
    // SHA-384 is not in the RFC, but strongSwan 5.9 needs it to recognize the other digests.
    ['SHA-384', digests.includes('sha-384')],
    ['SHA-512', digests.includes('sha-512')],
    ['SCEPStandard', hasAes && digests.includes('sha-256')],
  ];
  return known.flatMap(([name, isOffered]) => (isOffered ? [`${name}\n`] : [])).join('');
}

export const scepRecords: NonNullable<Plugin['records']> = {
  scepAuthority: {
    number: kinds.scepAuthority,
    inRestore: { mirror: latestRule(['SCEP certificate of the issuer', 'issuer/{name}']) },
    async ended(c, [issuerId = '']) {
      const isUsed = await c.transact((storage) => {
        const at = { storage, mount: c.mount };
        return scepConfig.current(at).enabled && readIssuer(at, issuerId) !== undefined;
      });
      if (isUsed) {
        const { renewAuthority } = await import('./authority.ts');
        await renewAuthority(c, issuerId);
      } else
        await c.settle((storage) =>
          deleteRecord({ storage, mount: c.mount }, 'scepAuthority', [issuerId]),
        );
    },
  },
  scepAnswer: {
    number: kinds.scepAnswer,
    inMerge: 'never',
    inRestore: 'data',
    async ended(c, path) {
      await c.settle((storage) => deleteRecord({ storage, mount: c.mount }, 'scepAnswer', path));
    },
  },
};
