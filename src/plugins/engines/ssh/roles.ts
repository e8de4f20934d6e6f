import { invalidRequest, isNetwork, type StrongroomError } from '../../../lib/index.ts';
import { changedFields, type MessageOf, type Operation } from '../../../vault/index.ts';
import { remainingLeases } from '../engine-roles.ts';
import { partsOf } from './names.ts';
import { roles } from './records.ts';
import { lengthsIn, type Role, roleFields } from './role-fields.ts';
import { dropZeroAddress } from './zero-addresses.ts';

export function roleOperations(): readonly Operation[] {
  return [
    roles.put({
      summary:
        'Creates or replaces a role; omitted restrictions stay, and other fields get their defaults',
      requestFields: roleFields,
      defaults: ({ keyType }) =>
        keyType === 'otp'
          ? { port: PORT }
          : {
              algorithmSigner: 'default',
              issuerRef: 'default',
              notBeforeDurationMs: NOT_BEFORE_MS,
            },
      changed: (_, request) => newRole(request),
    }),
    ...roles.others({
      dropped: dropZeroAddress,
      droppedDamaged: dropZeroAddress,
      deleteWarnings: remainingLeases,
    }),
  ];
}

const SIGNERS = ['', 'default', 'ssh-rsa', 'rsa-sha2-256', 'rsa-sha2-512'];
const PORT = 22;
const NOT_BEFORE_MS = 30_000;

/** @throws StrongroomError `request.invalid` */
function newRole(request: MessageOf<typeof roleFields>): Role {
  const role = changedFields(roleFields, request, undefined);
  if (role.keyType === 'otp') return passwordRole(role);
  if (role.keyType === 'ca') return certificateRole(role);
  throw refused('key_type must be "ca" or "otp"');
}

function passwordRole(role: Role): Role {
  if (role.defaultUser === '') throw refused('one-time passwords need a default_user');
  const networks = partsOf(`${role.cidrList},${role.excludeCidrList}`);
  const wrong = networks.find((network) => !isNetwork(network));
  if (wrong !== undefined) throw refused(`${JSON.stringify(wrong)} is not a CIDR block`);
  return { ...role, port: role.port || PORT };
}

function certificateRole(role: Role): Role {
  const { ttlMs, maxTtlMs, algorithmSigner, allowedUserKeyLengths } = role;
  if (!role.allowUserCertificates && !role.allowHostCertificates)
    throw refused('it allows certificates neither for users nor for hosts');
  if (ttlMs !== 0 && maxTtlMs !== 0 && ttlMs > maxTtlMs)
    throw refused('ttl must not be longer than max_ttl');
  if (!SIGNERS.includes(algorithmSigner))
    throw refused(`algorithm_signer must be one of ${SIGNERS.slice(1).join(', ')}`);
  for (const [type, lengths] of Object.entries(allowedUserKeyLengths))
    if (!lengthsIn(lengths).every((bits) => Number.isSafeInteger(bits) && bits >= 0))
      throw refused(`the lengths of ${type} in allowed_user_key_lengths are not numbers`);
  return {
    ...role,
    algorithmSigner: algorithmSigner || 'default',
    issuerRef: role.issuerRef || 'default',
    notBeforeDurationMs: role.notBeforeDurationMs ?? NOT_BEFORE_MS,
  };
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Invalid role: ${why}`);
}
