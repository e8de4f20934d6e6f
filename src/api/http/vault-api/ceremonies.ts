import { shareIn, utf8Bytes } from '../../../lib/index.ts';
import type { HandlerResponseOf, http } from '../../../lib/wire/index.ts';
import type { JsonObject, JsonOf } from '../fields/json.ts';
import { numberOf, textOf } from '../fields/text-of.ts';
import { type Reply, type Route, type RouteCall, route } from '../route.ts';
import { sharesJson } from './shares.ts';

/** Formats a ceremony's response: without an envelope at Vault's paths, and with one at OpenBao's. */
type ResponseForm = (body: JsonObject) => Reply;
const bare: ResponseForm = (body) => ({ bare: body });
const within: ResponseForm = (data) => ({ data });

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
      const { nonce, sealed } = await c.invoke('seal.rekeyBackup');
      const shares = sealed ?? [];
      const by = (encode: (share: string) => string) =>
        Object.fromEntries(
          [...new Set(shares.map(({ fingerprint }) => fingerprint))].map((one) => [
            one,
            shares
              .filter(({ fingerprint }) => fingerprint === one)
              .map(({ share = '' }) => encode(share)),
          ]),
        );
      const keys = by((share) => Buffer.from(share, 'base64').toString('hex'));
      const data = { nonce, keys, keys_base64: by((share) => share) };
      return { data, isDoubled: true };
    }),
    route('delete', path, async (c) => {
      await c.invoke('seal.deleteRekeyBackup');
      return undefined;
    }),
  ]),
];

function rootRoutes(base: string, reply: ResponseForm): readonly Route[] {
  return [
    route('read', `${base}/attempt`, async (c) => {
      const status = await c.invoke('recovery.rootStatus');
      if (status.started === true) return reply(rootOf(status));
      // Shows holders before they begin how many shares are needed.
      const { sharesNeeded } = await c.invoke('seal.status');
      return reply({ ...rootOf(status), required: numberOf(sharesNeeded) });
    }),
    route('write', `${base}/attempt`, async (c) => {
      const request = {
        otp: c.fields.text('otp') ?? '',
        pgpKey: pgpKey(c.fields.text('pgp_key') ?? ''),
        share: shareIn(c.fields.text('key')),
      };
      return reply(rootOf(await c.invoke('recovery.startRoot', request)));
    }),
    route('delete', `${base}/attempt`, async (c) => {
      await c.invoke('recovery.cancelRoot', { nonce: nonceOf(c) });
      return undefined;
    }),
    route('write', `${base}/update`, async (c) =>
      reply(rootOf(await c.invoke('recovery.agreeToRoot', submittedShare(c)))),
    ),
  ];
}

function rekeyRoutes(base: string, reply: ResponseForm): readonly Route[] {
  return [
    route('read', `${base}/init`, async (c) => reply(rekeyOf(await c.invoke('seal.rekeyStatus')))),
    route('write', `${base}/init`, async (c) => {
      const request = {
        shares: c.fields.count('secret_shares') ?? 0,
        threshold: c.fields.count('secret_threshold') ?? 0,
        pgpKeys: pgpKeys(c, 'pgp_keys'),
        // Vault's Go library sends this name with a capital.
        backup: c.fields.flag('backup') ?? c.fields.flag('Backup') ?? false,
        requireVerification: c.fields.flag('require_verification') ?? false,
        share: shareIn(c.fields.text('key')),
      };
      return reply(rekeyOf(await c.invoke('seal.startRekey', request)));
    }),
    route('delete', `${base}/init`, async (c) => {
      await c.invoke('seal.cancelRekey', { nonce: nonceOf(c) });
      return undefined;
    }),
    route('write', `${base}/update`, async (c) => {
      const status = await c.invoke('seal.rekey', submittedShare(c));
      if (status.complete !== true) return reply(rekeyOf(status));
      const isSealed = (status.pgpFingerprints ?? []).length > 0;
      const shares = status.newShares ?? [];
      return reply({ ...rekeyOf(status), complete: true, ...sharesJson(shares, isSealed) });
    }),
    route('read', `${base}/verify`, async (c) => reply(proofOf(await c.invoke('seal.rekeyProof')))),
    route('write', `${base}/verify`, async (c) => {
      const proof = await c.invoke('seal.proveRekey', submittedShare(c));
      const isDone = proof.complete === true;
      return reply(isDone ? { nonce: textOf(proof.nonce), complete: true } : proofOf(proof));
    }),
    route('delete', `${base}/verify`, async (c) =>
      reply(proofOf(await c.invoke('seal.restartRekeyProof', { nonce: nonceOf(c) }))),
    ),
  ];
}

function submittedShare(c: RouteCall) {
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
  const key = new Uint8Array(Buffer.from(base64, 'base64'));
  // Only "" means that the result is not encrypted. Any other text without content is refused as an invalid key.
  return key.length === 0 ? utf8Bytes(base64) : key;
}

function rekeyOf(status: HandlerResponseOf<'seal.rekey'>): JsonOf<http.Ceremony> {
  const fingerprints = status.pgpFingerprints ?? [];
  return {
    nonce: textOf(status.nonce),
    started: status.started === true,
    t: numberOf(status.threshold),
    n: numberOf(status.shares),
    progress: numberOf(status.sharesGiven),
    required: numberOf(status.sharesNeeded),
    pgp_fingerprints: fingerprints.length === 0 ? null : fingerprints,
    backup: status.backup === true,
    verification_required: status.verificationRequired === true,
    ...(textOf(status.verificationNonce) === ''
      ? {}
      : { verification_nonce: textOf(status.verificationNonce) }),
  };
}

function proofOf(status: HandlerResponseOf<'seal.proveRekey'>): JsonOf<http.Ceremony> {
  return {
    nonce: textOf(status.nonce),
    started: status.started === true,
    t: numberOf(status.threshold),
    n: numberOf(status.shares),
    progress: numberOf(status.sharesGiven),
  };
}

function rootOf(status: HandlerResponseOf<'recovery.agreeToRoot'>): JsonOf<http.Ceremony> {
  const encoded = textOf(status.encodedToken);
  return {
    nonce: textOf(status.nonce),
    started: status.started === true,
    progress: numberOf(status.sharesGiven),
    required: numberOf(status.sharesNeeded),
    complete: status.complete === true,
    encoded_token: encoded,
    // Older clients read the token under this name.
    encoded_root_token: encoded,
    pgp_fingerprint: textOf(status.pgpFingerprint),
    otp: textOf(status.otp),
    otp_length: numberOf(status.otpLength),
  };
}
