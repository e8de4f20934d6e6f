import { randomLetters, SystemRandom } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { required } from './failures.ts';
import type { VaultCall } from './form.ts';
import { hiddenArgument } from './hidden-argument.ts';
import { pgpKeyIn, pgpKeysIn } from './pgp-keys.ts';
import { keyValues, withoutHead } from './printer.ts';

const OTP_LENGTH = 28;

type AttemptFlag = 'init' | 'status' | 'cancel' | 'nonce';
type RootFlag = AttemptFlag | 'generate-otp' | 'decode' | 'otp' | 'pgp-key';
type RekeyFlag =
  | AttemptFlag
  | `key-${'shares' | 'threshold'}`
  | `backup${'' | '-retrieve' | '-delete'}`
  | 'verify'
  | 'target'
  | 'pgp-keys';

/**
 * Starts the creation of a root token and submits shares until there are enough. The person with the last share gets
 * the token, encrypted with the OTP.
 */
export async function generateRoot(c: VaultCall<RootFlag>): Promise<void> {
  const { options, api, out } = c;
  const at = 'sys/generate-root';
  if (options.flag('generate-otp')) {
    const otp = randomLetters(new SystemRandom(), OTP_LENGTH);
    return await out.print({ otp, otp_length: OTP_LENGTH }, () => `${otp}\n`);
  }
  const encoded = options.text('decode');
  if (encoded !== undefined) {
    const token = decodeToken(encoded, options.text('otp') ?? '');
    return await out.print({ token }, () => `${token}\n`);
  }
  if (options.flag('cancel')) {
    await api.send('DELETE', `${at}/attempt`, { nonce: options.text('nonce') });
    return out.done('Success! Root token generation canceled (if it was started)');
  }
  const isStart = options.flag('init');
  if (isStart || options.flag('status')) {
    const holder = options.text('pgp-key');
    const pgp_key = holder === undefined ? undefined : pgpKeyIn(holder);
    const request = isStart ? { otp: options.text('otp'), pgp_key } : undefined;
    return printRootAttempt(c, await api.fetch(isStart ? 'PUT' : 'GET', `${at}/attempt`, request));
  }
  await printRootAttempt(
    c,
    await api.fetch('PUT', `${at}/update`, await share(c, `${at}/attempt`)),
  );
}

async function printRootAttempt(c: VaultCall, status: http.Ceremony): Promise<void> {
  if (await c.out.field(status)) return;
  const table = keyValues({
    Nonce: status.nonce,
    Started: status.started,
    Progress: `${status.progress}/${status.required}`,
    Complete: status.complete,
    ...(status.encoded_token ? { 'Encoded Token': status.encoded_token } : {}),
    ...(status.otp ? { OTP: status.otp } : {}),
    ...(status.otp_length ? { 'OTP Length': status.otp_length } : {}),
  });
  await c.out.print(status, () => withoutHead(table));
}

/** Runs `operator rekey`, which starts the creation of new key shares and submits old ones until there are enough. */
export async function rekey(c: VaultCall<RekeyFlag>): Promise<void> {
  const { options, api, out } = c;
  const isRecovery = ['recovery', 'hsm'].includes(options.text('target') ?? '');
  const at = isRecovery ? 'sys/rekey-recovery-key' : 'sys/rekey';
  const backup = isRecovery ? 'sys/rekey/recovery-key-backup' : 'sys/rekey/backup';
  if (options.flag('backup-retrieve')) return await out.envelope(await api.fetch('GET', backup));
  if (options.flag('backup-delete')) {
    await api.send('DELETE', backup);
    return out.done('Success! Delete backup keys (if they existed)');
  }
  const nonce = options.text('nonce');
  const isVerification = options.flag('verify');
  if (options.flag('cancel')) {
    await api.send('DELETE', `${at}/${isVerification ? 'verify' : 'init'}`, { nonce });
    return out.done('Success! Canceled rekeying (if it was started)');
  }
  if (options.flag('init')) {
    const request = {
      secret_shares: options.number('key-shares') || 5,
      secret_threshold: options.number('key-threshold') || 3,
      require_verification: isVerification,
      pgp_keys: pgpKeysIn(options.list('pgp-keys')),
      backup: options.value('backup'),
    };
    return printRekeyAttempt(c, await api.fetch('PUT', `${at}/init`, request));
  }
  const status = `${at}/${isVerification ? 'verify' : 'init'}`;
  const table = isVerification ? verificationTable : rekeyTable;
  if (options.flag('status')) return printRekeyAttempt(c, await api.fetch('GET', status), table);
  const path = `${at}/${isVerification ? 'verify' : 'update'}`;
  await printRekeyAttempt(c, await api.fetch('PUT', path, await share(c, status)), table);
}

type Rekey = http.Ceremony & {
  readonly verification_required?: boolean;
  readonly verification_nonce?: string;
};

async function printRekeyAttempt(c: VaultCall, status: Rekey, table = rekeyTable): Promise<void> {
  if (await c.out.field(status)) return;
  await c.out.print({ verification_nonce: '', ...status }, () => table(status));
}

function keyLines({ keys_base64: keys }: Rekey): string {
  return (keys ?? []).map((key, at) => `Key ${at + 1}: ${key}\n`).join('');
}

function rekeyTable(status: Rekey): string {
  const { nonce, started, verification_nonce: next } = status;
  const keys = keyLines(status);
  const verification = next ? { 'Verification Nonce': next } : {};
  if (keys !== '') {
    const pending = `\nKeep the old shares until these are verified with -verify.\n\n${keyValues(verification)}`;
    return `${keys}\nOperation nonce: ${nonce}\n${next ? pending : ''}`;
  }
  return keyValues({
    Nonce: nonce,
    Started: started,
    ...(started && {
      'Rekey Progress': `${status.progress}/${status.required}`,
      'New Shares': status.n,
      'New Threshold': status.t,
      'Verification Required': status.verification_required ?? false,
    }),
    ...verification,
  });
}

function verificationTable(status: Rekey): string {
  if (status.complete) return 'Rekey verification successful. Only the new shares work now.\n';
  return keyValues({
    Started: status.started,
    'New Shares': status.n,
    'New Threshold': status.t,
    'Verification Nonce': status.nonce,
    'Verification Progress': `${status.progress}/${status.t}`,
  });
}

/** Reads a share, and the nonce of the operation that it belongs to. */
async function share(c: VaultCall<'nonce'>, status: string): Promise<object> {
  const nonce = c.options.text('nonce') ?? required(await c.api.get<http.Ceremony>(status)).nonce;
  return { key: (await hiddenArgument(c, 'Unseal Key')).trim(), nonce };
}

function decodeToken(encoded: string, otp: string): string {
  const bytes = Buffer.from(encoded, 'base64');
  if (otp === '' || bytes.length !== Buffer.byteLength(otp))
    throw usageError('Error xoring token: the OTP has another length');
  const mask = Buffer.from(otp);
  return bytes.map((byte, at) => byte ^ (mask[at] ?? 0)).toString();
}
