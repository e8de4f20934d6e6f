import { addressOf } from '../components/address.ts';
import { allowedOf, call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import type { PageProps } from '../components/page-props.ts';
import { State } from '../components/state.tsx';
import { type Column, Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { UNITS } from '../settings/units.ts';
import { SettingsPage } from './settings.tsx';

type Usage = ResponseFields<'tenant.usage'>['tenants'][number];

const NEAR_LIMIT = 0.8;
const LIMITS = [
  ['Storage', 'bytes', 'maxBytes'],
  ['Mounts', 'mounts', 'maxMounts'],
  ['Tokens', 'tokens', 'maxTokens'],
  ['Leases', 'leases', 'maxLeases'],
  ['Watches', 'watches', 'maxWatches'],
  ['Requests a second', 'requestsPerSecond', 'maxRequestsPerSecond'],
] as const;

/** The namespaces in this one, and what each tenant uses of its profile's limits. */
export function NamespacesPage({ query }: PageProps) {
  const [loaded] = useResponse(readUsage, []);
  const usage = loaded.kind === 'failed' ? undefined : loaded.value;
  const profile = ({ tenant, profile: name }: Usage) =>
    usage?.mayAssign ? (
      <a
        aria-label={`Profile of ${tenant}: ${name || 'None'}`}
        href={addressOf('settings', `sys/tenants/assignments/${tenant}`, { do: 'edit' })}
      >
        {name || 'None'}
      </a>
    ) : (
      name || 'None'
    );
  const columns: Column<Usage>[] = [
    { title: 'Tenant', isName: true, show: ({ tenant }) => tenant },
    { title: 'Profile', show: profile },
    ...LIMITS.map(([title, used, max]) => ({
      title,
      show: (row: Usage) => share(row[used], row[max], used === 'bytes' ? sizeText : String),
    })),
  ];
  return (
    <>
      <SettingsPage path="sys/namespaces/" query={query} />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {usage !== undefined && usage.tenants.length > 0 && (
        <section class="panel">
          <h2>Usage and limits</h2>
          {(usage.isCounting || usage.silentNodes.length > 0) && (
            <Notice kind="warning">
              The numbers may be too low, because a node has just started or did not respond.
            </Notice>
          )}
          <Table
            caption="Usage"
            columns={columns}
            rows={usage.tenants}
            keyOf={({ tenant }) => tenant}
          />
          {usage.more && <p class="soft">These are the tenants nearest to a limit.</p>}
        </section>
      )}
    </>
  );
}

async function readUsage() {
  const allowed = await allowedOf(['tenant.usage', 'tenant.putAssignment']);
  if (!allowed.includes('tenant.usage')) return undefined;
  return { ...(await call('tenant.usage')), mayAssign: allowed.includes('tenant.putAssignment') };
}

function share(used: number, max: number, format: (amount: number) => string) {
  if (max === 0) return format(used);
  const text = `${format(used)} of ${format(max)}`;
  return used < max * NEAR_LIMIT ? (
    text
  ) : (
    <State kind={used < max ? 'warning' : 'danger'}>{text}</State>
  );
}

function sizeText(bytes: number): string {
  const [unit, size] = Object.entries(UNITS.size).find(([, one]) => bytes >= one) ?? ['bytes', 1];
  return `${Number((bytes / size).toFixed(1))} ${unit}`;
}
