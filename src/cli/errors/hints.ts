import { type StrongroomError, shellWord } from '../../lib/index.ts';

const UNKNOWN_OUTCOME = 'the write may have succeeded: read the value before writing again';

/** The suggested next step, by error code. */
export const hints: Readonly<Record<string, string>> = {
  'auth.permission-denied':
    'set STRONGROOM_TOKEN or run "strongroom login -"; see what a token may do with "strongroom token capabilities PATH"',
  'auth.approval-needed': 'request approval: run the same command with --reason "..."',
  'auth.bad-token': 'the token is unknown, expired or revoked; log in again, or create a new one',
  'cli.file-unreadable': 'check that the file exists and that you may read it',
  'cli.file-unwritable': 'choose a folder where you may write and that has free space',
  'client.unreachable':
    'check the address (STRONGROOM_ADDR, --address), the CA (STRONGROOM_CACERT), and that the node is running',
  'cluster.join-refused': 'create a new join token: "strongroom operator members join-token"',
  'cluster.restoring':
    'wait for the restore to end; if it was interrupted, run "strongroom operator snapshot restore" again',
  'config.invalid': 'fix the file; docs/reference/configuration.md lists every field',
  'config.unreadable': "check the file's path, given with -c or in the configuration",
  'kv.already-there':
    'choose another path, or bring the changes there as a new version: "strongroom kv promote FROM TO"',
  'kv.changed-since-preview': 'run the command again to see what it would change now',
  'kv.export-incomplete':
    'export the rest with --skip-unreadable; --show-policy prints the rules that all of it needs',
  'kv.promotion-blocked': 'resolve what is listed above, or promote the other secrets one by one',
  'kv.link-not-allowed': 'the owner of the source can allow it with "strongroom kv allow-link"',
  'kv.link-broken': 'see its links: "strongroom kv links MOUNT/PATH"',
  'kv.not-found': 'check the path; "strongroom kv list" shows the secrets in a folder',
  'kv.version-not-found': 'see its versions: "strongroom kv metadata get MOUNT/PATH"',
  'kv.version-deleted': 'restore it first: "strongroom kv undelete -versions=N MOUNT/PATH"',
  'kv.check-and-set-mismatch':
    'read the secret again and repeat the write with its current version as -cas ("strongroom kv metadata get MOUNT/PATH" shows it)',
  'kv.check-and-set-required': 'pass the current version as -cas, or -cas=0 for a new secret',
  'mount.not-found':
    'list the mounts: "strongroom secrets list", for auth methods "strongroom auth list"; write MOUNT/PATH, or PATH with --mount=MOUNT; for another namespace use --namespace=NAME, not its name before the path',
  'mount.in-use':
    'list the mounts: "strongroom secrets list", for auth methods "strongroom auth list"',
  'namespace.not-found': 'list them: "strongroom namespace list"; check STRONGROOM_NAMESPACE',
  'namespace.not-empty': 'list what is inside: "strongroom namespace list -namespace=PATH"',
  'policy.not-found': 'list them: "strongroom policy list"',
  'policy.invalid': 'fix the policy; "strongroom policy fmt FILE" checks it without a server',
  'store.compacted': 'read everything again, then watch from there',
  'token.not-renewable': 'create a new token: "strongroom token create"',
  'raft.no-leader': `wait a moment and retry; if that doesn't help, look at "strongroom operator members list"`,
  'raft.outcome-unknown': UNKNOWN_OUTCOME,
  'request.deadline-exceeded':
    'the write may have succeeded: read the value, or allow more time with --timeout',
  'request.overloaded': 'wait and retry',
  'request.rate-limited': 'wait and retry',
  'request.unknown-operation':
    'the node may have another version: compare "strongroom version" with "strongroom status"',
  'seal.already-initialized': 'unseal it instead: "strongroom operator unseal"',
  'seal.uninitialized': 'initialise it: "strongroom operator init"',
  'seal.sealed-by-hand': 'unseal it with "strongroom operator unseal --auto", or enter key shares',
  'cli.usage': 'add --help to the command to see its arguments and flags',
  'seal.sealed': 'unseal it: "strongroom operator unseal"; see why with "strongroom status"',
};

/** Why a request was denied, by `details.because`. */
const denials: Readonly<Record<string, string>> = {
  'would-reveal':
    "move it to a path that this token can't read, or ask somebody who may read it here",
  'no-token': 'set STRONGROOM_TOKEN, or run "strongroom login -" once for this address',
  'bad-address':
    'use an address that the token is bound to: "strongroom token lookup" there shows them',
  'locked-out': 'wait, or have an administrator run "strongroom auth unlock METHOD NAME"',
  'counted-uses': 'use a token without a limited number of uses',
  'bad-token':
    'if its owner was stopped, ask an administrator; otherwise get a new token, and set STRONGROOM_TOKEN or run "strongroom login -"; for another namespace use --namespace',
  'no-rule':
    'the same command with --show-policy prints the rule that it needs; "strongroom token lookup" shows the policies of the token',
};

/** Returns the next step for a failure: the one for its code, or else whether to try again. */
export function hintFor(error: StrongroomError): string | undefined {
  const { refusal, because } = error.details;
  // Running the command again would send a new request id.
  if (error.details['mayBeApplied'] === true || error.code === 'replication.outcome-unknown')
    return UNKNOWN_OUTCOME;
  const denial = denials[String(because)];
  if (error.code === 'auth.permission-denied' && because !== 'no-rule' && denial !== undefined)
    return denial;
  if (refusal !== undefined && error.code !== 'auth.approval-needed')
    return `an administrator can see what would allow it: "strongroom why ${refusal}"`;
  if (error.code === 'auth.permission-denied' && denial !== undefined) return denial;
  const nextStep = error.details['next'];
  const isSelfExplaining = [
    'auth.approval-needed',
    'cli.usage',
    'client.unreachable',
    'config.invalid',
    'kv.changed-since-preview',
    'kv.promotion-blocked',
    'node.stopping',
    'raft.outcome-unknown',
    'sandbox.unavailable',
  ].includes(error.code);
  if (isSelfExplaining && typeof nextStep === 'string') return nextStep;
  if (error.details['isRead'] === true) return 'retry, or allow more time with --timeout';
  if (because === 'outage')
    return 'retry when the region is connected again, or choose a node of another with --address';
  const own = hints[error.code];
  if (own !== undefined) return withTypedPath(own, error);
  switch (error.traits.retry) {
    case 'same-node':
      return 'retry shortly';
    case 'other-node':
      return 'retry, or choose another node with --address';
    case 'never':
      return undefined;
  }
}

/** Puts the user's path into a hint, if the command has set `details.typedPath`. */
function withTypedPath(hint: string, { code, details }: StrongroomError): string {
  const { typedPath, typedTo, mayBeFolder } = details;
  if (typeof typedPath !== 'string') return hint;
  if (typeof typedTo === 'string')
    return hint.replace('FROM TO', () => `${shellWord(typedPath)} ${shellWord(typedTo)}`);
  if (code !== 'kv.not-found') return hint.replace('MOUNT/PATH', () => shellWord(typedPath));
  if (details['found'] === 'folder') return `list it: "strongroom kv list ${shellWord(typedPath)}"`;
  if (mayBeFolder === true)
    return `check the path; if it is a folder, list it: "strongroom kv list ${shellWord(typedPath)}"`;
  const parent = typedPath.replace(/[^/]+\/?$/, '');
  return parent === '' ? hint : `list the parent folder: "strongroom kv list ${shellWord(parent)}"`;
}
