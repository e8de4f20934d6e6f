import type { StrongroomError } from '../../../../lib/index.ts';
import {
  asDuty,
  defineOperation,
  type Operation,
  type ResponseFields,
  revision,
} from '../../../../vault/index.ts';
import { buildCrl, type ListKind } from '../crl/build-crl.ts';
import { type CrlConfig, crlConfig } from '../crl/crl-config.ts';
import type { CrlFiles } from '../crl/crl-files.ts';
import { scheduleCrl } from '../crl/schedule-crl.ts';
import { failure, refused } from '../errors.ts';
import { allIssuers, requireIssuer } from '../issuers.ts';
import { issuerRef, mount } from '../messages.ts';
import { type WriteIn } from '../mount-records.ts';
import { issuersConfig } from '../pki-setting.ts';
import type { IssuerRecord } from '../records.ts';

export const readCrlConfig = crlConfig.show('Shows the settings for revocation lists');

export const putCrlConfig = crlConfig.configure({
  ...crlConfig.echo,
  summary: 'Changes the settings for revocation lists; omitted fields keep their values',
  async checked(config, { c }) {
    requireSound(config);
    await scheduleAll(c, c.nowMs);
    return config;
  },
});

function requireSound(config: CrlConfig): void {
  const { expiryMs, autoRebuild, autoRebuildGracePeriodMs, enableDelta, deltaRebuildIntervalMs } =
    config;
  if (expiryMs < 1000)
    throw refused('A revocation list must be valid for at least one second: set a longer expiry');
  if (autoRebuild && autoRebuildGracePeriodMs >= expiryMs)
    throw refused('auto_rebuild_grace_period must be shorter than expiry');
  if (enableDelta && !autoRebuild)
    throw refused(
      'enable_delta needs auto_rebuild: without it the complete list is always up to date',
    );
  if (enableDelta && (deltaRebuildIntervalMs >= expiryMs || deltaRebuildIntervalMs < 1000))
    throw refused('delta_rebuild_interval must be at least one second, and shorter than expiry');
}

async function scheduleAll(at: WriteIn, nowMs: number): Promise<void> {
  const crlIds = new Set((await allIssuers(at)).map(({ record }) => record.crlId));
  for (const crlId of crlIds) scheduleCrl(at, crlId, nowMs, `config ${nowMs}`);
}

const rotate = (kind: ListKind, about: Pick<Operation, 'name' | 'pathTemplate' | 'summary'>) =>
  defineOperation({
    ...about,
    capability: 'read',
    engine: 'pki',
    request: { mount },
    response: { revision, success: { type: 'bool', about: 'Whether the lists were created' } },
    run: {
      kind: 'procedure',
      async handle(c) {
        const crl = asDuty(c, c.mount);
        const issuers = await crl.transact((storage) => allIssuers({ storage, mount: c.mount }));
        for (const crlId of new Set(issuers.map(({ record }) => record.crlId)))
          await buildCrl(crl, crlId, kind);
        return { success: true };
      },
    },
  });

export const rotateCrl: Operation = rotate('complete', {
  name: 'pki.rotateCrl',
  pathTemplate: '{mount}/crl/rotate',
  summary: 'Rebuilds all revocation lists (CRLs) now',
});
export const rotateDeltaCrl: Operation = rotate('delta', {
  name: 'pki.rotateDeltaCrl',
  pathTemplate: '{mount}/crl/rotate-delta',
  summary: 'Rebuilds the delta CRLs now',
});

const FORMS: Readonly<Record<string, { readonly isDelta: boolean; readonly isPem: boolean }>> = {
  '': { isDelta: false, isPem: false },
  der: { isDelta: false, isPem: false },
  pem: { isDelta: false, isPem: true },
  delta: { isDelta: true, isPem: false },
  'delta/der': { isDelta: true, isPem: false },
  'delta/pem': { isDelta: true, isPem: true },
};

const crlFile = {
  revision,
  type: { type: 'string', about: 'Its media type' },
  body: { type: 'bytes', about: 'The list; empty: there is none' },
} as const;

/** The revocation list as a file. Any node can return it, because no key is needed. */
export function readCrlFile(files: CrlFiles): Operation {
  return defineOperation({
    name: 'pki.readCrlFile',
    summary: 'Returns the revocation list of an issuer as a file',
    pathTemplate: '{mount}/crl',
    http: {
      alsoAt: ['{mount}/issuer/{issuerRef}/crl/{format}', '{mount}/crl/{format}'],
      rawAnswer: ({ type = '', body }: ResponseFields<typeof crlFile>) =>
        body?.length ? { type, body } : { status: 204, type: 'application/pkix-crl' },
    },
    local: { by: 'mount' },
    capability: 'read',
    access: 'anonymous',
    engine: 'pki',
    request: {
      mount,
      issuerRef,
      format: { type: 'string', max: 16, about: '"der" (default), "pem", "delta" or "delta/pem"' },
    },
    response: crlFile,
    run: {
      kind: 'read',
      async handle(c, request) {
        const form = FORMS[request.format];
        if (form === undefined)
          throw failure('pki.not-found', 'Cannot find the file: this CRL format is unknown');
        const isDefault = request.issuerRef === '' || request.issuerRef === 'default';
        if (isDefault && issuersConfig.current(c).defaultId === '') return {};
        const { record } = requireIssuer(c, request.issuerRef, 'pki.unknown-issuer');
        const kind = form.isDelta ? 'delta' : 'complete';
        const file = await (form.isPem
          ? files.readPem(c, record.crlId, kind)
          : files.read(c, record.crlId, kind));
        if (file === undefined && request.issuerRef !== '') throw noCrl(record);
        if (file === undefined) return {};
        return {
          type: form.isPem ? 'application/x-pem-file' : 'application/pkix-crl',
          body: file,
        };
      },
    },
  });
}

/** `vault pki health-check` skips an issuer only after an error that says "unable to find". */
function noCrl({ keyId, usages }: IssuerRecord): StrongroomError {
  const why = usages.includes('crl-signing') ? 'none has been built yet' : 'it may not sign one';
  return refused(
    `unable to find a CRL of this issuer: ${keyId === undefined ? 'the mount lacks its key' : why}`,
  );
}

/** The revocation list as a field of a JSON response, as in Vault's API for issuers. */
export const getCrl = (files: CrlFiles): readonly Operation[] =>
  (['complete', 'delta'] as const).map((kind) =>
    defineOperation({
      name: kind === 'complete' ? 'pki.getCrl' : 'pki.getDeltaCrl',
      summary:
        kind === 'complete'
          ? 'Returns the revocation list of an issuer'
          : 'Returns the delta CRL of an issuer: the revocations since its last complete CRL',
      pathTemplate: `{mount}/issuer/{issuerRef}/crl${kind === 'complete' ? '' : '/delta'}`,
      local: { by: 'mount' },
      capability: 'read',
      access: 'anonymous',
      engine: 'pki',
      request: { mount, issuerRef },
      response: {
        revision,
        crl: { type: 'string', about: 'In PEM' },
      },
      run: {
        kind: 'read',
        async handle(c, request) {
          const { record } = requireIssuer(c, request.issuerRef, 'pki.unknown-issuer');
          const crl = await files.readPem(c, record.crlId, kind);
          if (crl === undefined) throw noCrl(record);
          return { crl: crl.toString('latin1') };
        },
      },
    }),
  );
