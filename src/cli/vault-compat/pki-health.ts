import type { Payload } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { readTextFile } from '../input/secret-text.ts';
import { renderTable, textOf } from '../output/table.ts';
import { Refused } from './failures.ts';
import type { VaultCall } from './form.ts';
import { PKI_CHECKS, type Read } from './pki-checks.ts';

/** From `informational` on, a code is also the exit status. */
const CODES = { ok: 1, informational: 2, warning: 3, critical: 4, insufficient_permissions: 6 };
/** The lowest code that fails the command, by `-return-indicator`. */
const FAILING: Readonly<Record<string, number>> = { ...CODES, permission: 5 };

type Row = { status_code: number; status: keyof typeof CODES; endpoint: string; message: string };
type HealthCall = VaultCall<'list' | 'health-config' | 'default-disabled' | 'return-indicator'>;

/** Checks the issuers, CRLs, roles and tidying of a PKI mount. */
export async function checkHealth(c: HealthCall, mount: string): Promise<number | void> {
  const checks = Object.entries(PKI_CHECKS);
  if (c.options.flag('list')) {
    const all = Object.fromEntries(checks.map(([name, { defaults }]) => [name, defaults]));
    const text = `Default health check config:\n${JSON.stringify(all, null, 2)}\n`;
    return await c.out.print(all, () => text);
  }
  const config = readConfig(c);
  const read: Read = async <Data>(path: string) =>
    (await c.api.send<http.Envelope<Data>>('GET', `${mount}/${path}`)).body?.data ?? undefined;
  const results: Record<string, Row[]> = {};
  for (const [name, { defaults, run }] of checks) {
    const settings = { enabled: !c.options.flag('default-disabled'), ...defaults, ...config[name] };
    const setting = (key: string) => textOf((settings as Payload)[key]);
    if (setting('enabled') === 'false') continue;
    const rows: Row[] = [];
    results[name] = rows;
    try {
      for await (const { status, endpoint, message } of run(read, setting))
        rows.push(rowOf(status, `${mount}/${endpoint}`, message));
    } catch (error) {
      if (!(error instanceof Refused) || error.status !== 403) throw error;
      rows.push(rowOf('insufficient_permissions', error.path, 'The token may not read this.'));
    }
  }
  await c.out.print(results, () => Object.entries(results).map(sectionOf).join('\n\n'));
  const codes = Object.values(results).flatMap((rows) => rows.map((row) => row.status_code));
  const lowest = FAILING[c.options.text('return-indicator')?.toLowerCase() ?? ''];
  return Math.max(0, ...codes.filter((code) => code >= (lowest ?? CODES.informational)));
}

function rowOf(status: Row['status'], path: string, message: string): Row {
  return { status_code: CODES[status], status, endpoint: `/${path}`, message };
}

function sectionOf([name, rows]: [string, Row[]]): string {
  const cells = rows.map(({ status, endpoint, message }) => [status, endpoint, message]);
  return renderTable([name], []) + renderTable(['status', 'endpoint', 'message'], cells);
}

/** @throws StrongroomError `cli.usage` also for an unknown check or setting, which would seem to have passed. */
function readConfig({ options }: HealthCall): Readonly<Record<string, Payload | null>> {
  const file = options.text('health-config');
  if (file === undefined) return {};
  const text = readTextFile(file);
  let config: Record<string, Payload | null>;
  try {
    config = { ...JSON.parse(text) };
  } catch {
    throw usageError(`Cannot use ${file} for -health-config: it is not JSON`);
  }
  for (const [name, settings] of Object.entries(config)) {
    if (textOf(settings?.['enabled']) === 'false') continue;
    const known = PKI_CHECKS[name]?.defaults;
    const keys = Object.keys(settings ?? {});
    const unknown = known ? keys.find((key) => key !== 'enabled' && !(key in known)) : name;
    if (unknown !== undefined)
      throw usageError(`Cannot check ${JSON.stringify(unknown)}: -list shows what can be checked`);
  }
  return config;
}
