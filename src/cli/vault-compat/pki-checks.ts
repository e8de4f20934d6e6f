import { X509Certificate } from 'node:crypto';
import type { http } from '../../lib/wire/index.ts';
import { parseCount, parseDuration } from '../input/durations.ts';
import { Refused, required } from './failures.ts';

export interface Finding {
  readonly status: 'ok' | 'informational' | 'warning' | 'critical';
  /** Below the mount. */
  readonly endpoint: string;
  readonly message: string;
}

/** Returns the data at a path below the mount. */
export type Read = <Data>(path: string) => Promise<Data | undefined>;
type Lookup = (name: string) => string;

interface Check {
  readonly defaults: Readonly<Record<string, string>>;
  readonly run: (read: Read, setting: Lookup) => AsyncIterable<Finding>;
}

interface Role {
  readonly allowed_domains?: readonly string[];
  readonly allow_any_name?: boolean;
  readonly allow_glob_domains?: boolean;
  readonly allow_localhost?: boolean;
  readonly allow_wildcard_certificates?: boolean;
  readonly enforce_hostnames?: boolean;
}

/** The checks of `pki health-check`, with Vault's names and defaults. */
export const PKI_CHECKS: Readonly<Record<string, Check>> = {
  ca_validity_period: {
    defaults: {
      intermediate_expiry_critical: '30d',
      intermediate_expiry_informational: '180d',
      intermediate_expiry_warning: '60d',
      root_expiry_critical: '180d',
      root_expiry_informational: '730d',
      root_expiry_warning: '365d',
    },
    run: checkIssuers,
  },
  crl_validity_period: {
    defaults: { crl_expiry_pct_critical: '95', delta_crl_expiry_pct_critical: '95' },
    run: checkCrls,
  },
  role_allows_localhost: roleCheck(
    (role) => role.allow_localhost && (role.allowed_domains ?? []).length > 0,
    'The role is for other domains, and allows localhost: set allow_localhost=false.',
    'It does not allow localhost unintentionally.',
  ),
  role_allows_glob_wildcards: roleCheck(
    (role) =>
      (role.allow_any_name && role.enforce_hostnames) ||
      (role.allow_glob_domains && role.allow_wildcard_certificates),
    'The role allows wildcard certificates without limiting their domains.',
    'Its wildcard certificates stay within its domains.',
  ),
  enable_auto_tidy: { defaults: {}, run: checkAutoTidy },
};

async function* checkIssuers(read: Read, setting: Lookup): AsyncIterable<Finding> {
  const ids = await namesIn(read, 'issuers');
  if (ids.length === 0) {
    const message = 'The mount has no issuer, so it cannot issue certificates.';
    yield { status: 'critical', endpoint: 'issuers', message };
  }
  for (const id of ids) {
    const { certificate } = required(await read<{ certificate: string }>(`issuer/${id}/json`));
    const { validTo, subject, issuer } = new X509Certificate(certificate);
    const kind = subject === issuer ? 'root' : 'intermediate';
    const leftMs = Date.parse(validTo) - Date.now();
    const status = (['critical', 'warning', 'informational'] as const).find(
      (level) => leftMs < parseDuration(setting(`${kind}_expiry_${level}`)),
    );
    const until = new Date(validTo).toISOString().slice(0, 10);
    const advice = status ? ' Create its successor in time: no certificate can outlive it.' : '';
    const message = `The issuer expires on ${until}, in ${Math.floor(leftMs / 86_400_000)} days.${advice}`;
    yield { status: status ?? 'ok', endpoint: `issuer/${id}`, message };
  }
}

async function* checkCrls(read: Read, setting: Lookup): AsyncIterable<Finding> {
  const { pemBlocks, readCrl } = await import('../../formats/x509/index.ts');
  const { keys = [] } = (await read<http.List>('issuers?list=true')) ?? {};
  for (const id of keys) {
    for (const [kind, path] of Object.entries({ crl: 'crl', delta_crl: 'crl/delta' })) {
      const endpoint = `issuer/${id}/${path}`;
      const data = await read<{ crl?: string }>(endpoint).catch((error: unknown) => {
        // An issuer has no CRL if it lacks its key, or may not sign one.
        if (!(error instanceof Refused) || !error.message.includes('unable to find')) throw error;
        return undefined;
      });
      const [block] = pemBlocks(data?.crl ?? '');
      if (block === undefined) continue;
      const { thisUpdateMs, nextUpdateMs } = readCrl(block.der);
      if (nextUpdateMs === undefined) continue;
      const percent = (100 * (Date.now() - thisUpdateMs)) / (nextUpdateMs - thisUpdateMs);
      const isDue = percent >= parseCount(setting(`${kind}_expiry_pct_critical`));
      const advice = isDue ? ' Read crl/rotate to replace it.' : '';
      const message = `The CRL is valid until ${new Date(nextUpdateMs).toISOString()}.${advice}`;
      yield { status: isDue ? 'critical' : 'ok', endpoint, message };
    }
  }
}

async function* checkAutoTidy(read: Read): AsyncIterable<Finding> {
  const endpoint = 'config/auto-tidy';
  const message = 'Auto-tidy is disabled: expired certificates stay in storage.';
  yield (await read<{ enabled: boolean }>(endpoint))?.enabled === true
    ? { status: 'ok', endpoint, message: 'Auto-tidy is enabled.' }
    : { status: 'informational', endpoint, message };
}

function roleCheck(
  isRisky: (role: Role) => boolean | undefined,
  risk: string,
  fine: string,
): Check {
  async function* run(read: Read): AsyncIterable<Finding> {
    for (const name of await namesIn(read, 'roles')) {
      const endpoint = `roles/${name}`;
      yield isRisky(required(await read<Role>(endpoint)))
        ? { status: 'warning', endpoint, message: risk }
        : { status: 'ok', endpoint, message: fine };
    }
  }
  return { defaults: {}, run };
}

async function namesIn(read: Read, folder: string): Promise<readonly string[]> {
  return (await read<http.List>(`${folder}?list=true`))?.keys ?? [];
}
