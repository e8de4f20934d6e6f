import { findAudits } from '../audit-queries/search-audits.ts';
import type { Cli } from '../cli.ts';
import { renderTable } from '../output/table.ts';
import { timeText } from '../output/times.ts';

/** The fields that `broker log` reads from an audit record. */
interface UseRecord {
  readonly request?: Readonly<Partial<Record<'service' | 'method' | 'host' | 'path', string>>>;
  readonly response?: { readonly useId?: string };
}
interface ResultRecord {
  readonly request?: {
    readonly results?: readonly { readonly useId: string; readonly status: number }[];
  };
}

interface Use {
  readonly timeMs: number;
  readonly node: string;
  readonly who: string;
  readonly service: string;
  readonly method: string;
  readonly host: string;
  readonly path: string;
  /** The status of the response, or why the vault has refused the request; empty if neither is known. */
  readonly outcome: string;
}

/** Prints the requests of programs to services, with their results. */
export async function showBrokerLog(cli: Cli, service = ''): Promise<void> {
  const at = service === '' ? '' : `sys/broker/use/${service}`;
  const { records: searching } = await findAudits(cli, { operation: 'broker.use', path: at });
  const { records: finished } = await findAudits(cli, { operation: 'broker.finish' });
  // Blocked hosts belong to no service.
  const blocked =
    service === '' ? (await findAudits(cli, { operation: 'broker.reportBlocked' })).records : [];
  const newest = [...searching, ...blocked]
    .sort((a, b) => b.timeMs - a.timeMs)
    .slice(0, cli.options.number('limit') || undefined);
  const statuses = new Map(
    finished.flatMap(({ record }) =>
      ((JSON.parse(record) as ResultRecord).request?.results ?? []).map(
        ({ useId, status }) => [useId, status] as const,
      ),
    ),
  );
  const uses = newest.map(({ record, operation, timeMs, node, name, displayName, error }): Use => {
    const { request, response } = JSON.parse(record) as UseRecord;
    const status = statuses.get(response?.useId ?? '');
    const result =
      operation === 'broker.use'
        ? statusText(status)
        : `blocked; allow it with --allow-host ${request?.host}`;
    return {
      timeMs,
      node,
      who: name || displayName,
      service: request?.service ?? '',
      method: request?.method ?? '',
      host: (request?.host ?? '').replace(/:443$/, ''),
      path: request?.path ?? '',
      outcome: error || result,
    };
  });
  cli.print({
    document: { uses },
    table: () =>
      uses.length === 0
        ? 'None.\n'
        : renderTable(
            ['Time', 'Who', 'Service', 'Request', 'Outcome'],
            uses.map(({ timeMs, who, service: name, method, host, path, outcome }) => [
              timeText(timeMs),
              who || '-',
              name || '-',
              `${method} ${host}${path}`.trim(),
              outcome || '-',
            ]),
          ),
  });
}

function statusText(status: number | undefined): string {
  return status === 0 ? 'no answer' : String(status ?? '');
}
