import type { HandlerResponseOf, http } from '../../../wire/index.ts';
import type { JsonObject, JsonOf } from '../fields/json.ts';
import { numberOf, textOf } from '../fields/text-of.ts';
import { type Reply, type Route, type RouteCall, route } from '../route.ts';
import { shareIn, shownShares } from './shares.ts';

/** Formats a ceremony's response: without an envelope at Vault's paths, and with one at OpenBao's. */
type AnswerForm = (told: JsonObject) => Reply;
const bare: AnswerForm = (told) => ({ bare: told });
const within: AnswerForm = (data) => ({ data });

/** Routes for the ceremonies in which share holders create new shares or a root token. */
export const ceremonyRoutes: readonly Route[] = [
  ...['sys/rekey', 'sys/rekey-recovery-key'].flatMap((base) => rekeyRoutes(base, bare)),
  ...['sys/rotate/root', 'sys/rotate/recovery'].flatMap((base) => rekeyRoutes(base, within)),
  ...rootRoutes('sys/generate-root', bare),
  ...rootRoutes('sys/generate-root-token', within),
  ...[
    'sys/rekey/backup',
    'sys/rekey/recovery-key-backup',
    'sys/rotate/root/backup',
    'sys/rotate/recovery/backup',
  ].flatMap((path) => [
    route('read', path, async (c) => {
      const { nonce, sealed } = await c.ask('seal.rekeyBackup');
      const shares = sealed ?? [];
      const by = (shown: (share: string) => string) =>
        Object.fromEntries(
          [...new Set(shares.map(({ fingerprint }) => fingerprint))].map((one) => [
            one,
            shares
              .filter(({ fingerprint }) => fingerprint === one)
              .map(({ share = '' }) => shown(share)),
          ]),
        );
      const keys = by((share) => Buffer.from(share, 'base64').toString('hex'));
      const data = { nonce, keys, keys_base64: by((share) => share) };
      return { data, isDoubled: true };
    }),
    route('delete', path, async (c) => {
      await c.ask('seal.deleteRekeyBackup');
      return undefined;
    }),
  ]),
];

function rootRoutes(base: string, told: AnswerForm): readonly Route[] {
  return [
    route('read', `${base}/attempt`, async (c) => {
      const status = await c.ask('recovery.rootStatus');
      if (status.started === true) return told(rootOf(status));
      // Shows holders before they begin how many shares are needed.
      const { sharesNeeded } = await c.ask('seal.status');
      return told({ ...rootOf(status), required: numberOf(sharesNeeded) });
    }),
    route('write', `${base}/attempt`, async (c) => {
      const asked = {
        otp: c.fields.text('otp') ?? '',
        pgpKey: pgpKey(c.fields.text('pgp_key') ?? ''),
        share: shareIn(c.fields.text('key')),
      };
      return told(rootOf(await c.ask('recovery.startRoot', asked)));
    }),
    route('delete', `${base}/attempt`, async (c) => {
      await c.ask('recovery.cancelRoot', { nonce: nonceOf(c) });
      return undefined;
    }),
    route('write', `${base}/update`, async (c) =>
      told(rootOf(await c.ask('recovery.agreeToRoot', given(c)))),
    ),
  ];
}

function rekeyRoutes(base: string, told: AnswerForm): readonly Route[] {
  return [
    route('read', `${base}/init`, async (c) => told(rekeyOf(await c.ask('seal.rekeyStatus')))),
    route('write', `${base}/init`, async (c) => {
      const asked = {
        shares: c.fields.count('secret_shares') ?? 0,
        threshold: c.fields.count('secret_threshold') ?? 0,
        pgpKeys: pgpKeys(c, 'pgp_keys'),
        backup: c.fields.flag('backup') ?? false,
        requireVerification: c.fields.flag('require_verification') ?? false,
        share: shareIn(c.fields.text('key')),
      };
      return told(rekeyOf(await c.ask('seal.startRekey', asked)));
    }),
    route('delete', `${base}/init`, async (c) => {
      await c.ask('seal.cancelRekey', { nonce: nonceOf(c) });
      return undefined;
    }),
    route('write', `${base}/update`, async (c) => {
      const status = await c.ask('seal.rekey', given(c));
      if (status.complete !== true) return told(rekeyOf(status));
      const isSealed = (status.pgpFingerprints ?? []).length > 0;
      const shares = status.newShares ?? [];
      return told({ ...rekeyOf(status), complete: true, ...shownShares(shares, isSealed) });
    }),
    route('read', `${base}/verify`, async (c) => told(proofOf(await c.ask('seal.rekeyProof')))),
    route('write', `${base}/verify`, async (c) => {
      const proof = await c.ask('seal.proveRekey', given(c));
      const isDone = proof.complete === true;
      return told(isDone ? { nonce: textOf(proof.nonce), complete: true } : proofOf(proof));
    }),
    route('delete', `${base}/verify`, async (c) =>
      told(proofOf(await c.ask('seal.restartRekeyProof', { nonce: nonceOf(c) }))),
    ),
  ];
}

function given(c: RouteCall) {
  return { share: shareIn(c.fields.text('key')), nonce: nonceOf(c) };
}

function nonceOf(c: RouteCall): string {
  return c.fields.text('nonce') ?? '';
}

/** Reads a field with OpenPGP public keys in base 64. */
export function pgpKeys(c: RouteCall, name: string): readonly Uint8Array[] {
  return (c.fields.list(name) ?? []).map(pgpKey);
}

export function pgpKey(base64: string): Uint8Array {
  return new Uint8Array(Buffer.from(base64, 'base64'));
}

function rekeyOf(told: HandlerResponseOf<'seal.rekey'>): JsonOf<http.Ceremony> {
  const fingerprints = told.pgpFingerprints ?? [];
  return {
    nonce: textOf(told.nonce),
    started: told.started === true,
    t: numberOf(told.threshold),
    n: numberOf(told.shares),
    progress: numberOf(told.sharesGiven),
    required: numberOf(told.sharesNeeded),
    pgp_fingerprints: fingerprints.length === 0 ? null : fingerprints,
    backup: told.backup === true,
    verification_required: told.verificationRequired === true,
    ...(textOf(told.verificationNonce) === ''
      ? {}
      : { verification_nonce: textOf(told.verificationNonce) }),
  };
}

function proofOf(told: HandlerResponseOf<'seal.proveRekey'>): JsonOf<http.Ceremony> {
  return {
    nonce: textOf(told.nonce),
    started: told.started === true,
    t: numberOf(told.threshold),
    n: numberOf(told.shares),
    progress: numberOf(told.sharesGiven),
  };
}

function rootOf(told: HandlerResponseOf<'recovery.agreeToRoot'>): JsonOf<http.Ceremony> {
  const encoded = textOf(told.encodedToken);
  return {
    nonce: textOf(told.nonce),
    started: told.started === true,
    progress: numberOf(told.sharesGiven),
    required: numberOf(told.sharesNeeded),
    complete: told.complete === true,
    encoded_token: encoded,
    // Older clients read the token under this name.
    encoded_root_token: encoded,
    pgp_fingerprint: textOf(told.pgpFingerprint),
    otp: textOf(told.otp),
    otp_length: numberOf(told.otpLength),
  };
}
