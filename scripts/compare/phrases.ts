/** Parts of Vault's error messages by which clients and scripts recognise a cause. The rest of a message may differ. */
const PHRASES = [
  // Logging in again.
  'permission denied',
  'invalid token',
  'bad token',
  'preflight capability check returned 403',
  'invalid role or secret ID',
  'invalid username or password',
  // Giving up a lease or a token.
  'invalid accessor',
  'invalid lease',
  'lease not found',
  'lease is not renewable',
  'token not found',
  'wrapping token is not valid or does not exist',
  // Repeating a set-up or a write.
  'path is already in use',
  'already initialized',
  'already exists',
  'name already in use',
  'check-and-set parameter did not match the current version',
  'check-and-set parameter required for this call',
  // Creating what is missing, or trying an older path.
  'no handler for route',
  'unsupported path',
  'unsupported operation',
  'plugin not found in the catalog',
  'No secret engine mount at',
  'No auth engine at',
  'unknown role',
  'Unknown role',
  'unknown key:',
  'unknown audit backend',
  'encryption key not found',
  'failed to find entry for connection',
  'unable to find PKI issuer for reference',
  'unable to find PKI key for reference',
  'certificate with serial',
  "keys haven't been configured yet",
  // Telling a wrong input from an outage.
  'invalid ciphertext',
  'message authentication failed',
  'too old',
  'code already used',
  'OTP not found',
];

/** A client drops its token after these, so they must not appear where Vault doesn't have them. */
const EXACT: ReadonlySet<string> = new Set(['permission denied', 'invalid token']);

/** The phrases that would make a client act differently on our errors than on Vault's. */
export function differingPhrases(ours: string, theirs: string): readonly string[] {
  return PHRASES.filter((phrase) =>
    theirs.includes(phrase) ? !ours.includes(phrase) : EXACT.has(phrase) && ours.includes(phrase),
  );
}
