import { rethrowUnless } from '../../../lib/index.ts';
import { NEAR_SHARE, UNREADABLE, type VaultCore } from '../../../vault/index.ts';
import { limitName } from '../../../vault/records/index.ts';
import { findTenant, LIMITS, MEASURES, shareOf, usageOf } from './tenant-usage.ts';

/** The number of series is bounded, however many tenants there are. */
const SERIES_MAX = 20;

/** Reports the tenants that are nearest to a limit, at each scrape. @returns a function that stops it */
export function reportUsage(core: VaultCore): (() => void) | undefined {
  const ratio = core.metrics.gauge({
    name: 'strongroom_tenant_usage_ratio',
    help: `How much of a limit a tenant uses, for the ${SERIES_MAX} highest that are at least half used`,
    labels: ['tenant', 'limit'],
  });
  return core.metrics.beforeCollect?.(async () => {
    const series = await nearLimits(core).catch((error: unknown) => {
      // A node that is sealed during the scrape can't read the namespaces.
      rethrowUnless(error, UNREADABLE);
      return [];
    });
    ratio.clear();
    for (const { share, ...labels } of series) ratio.set(share, labels);
  });
}

async function nearLimits(core: VaultCore) {
  const { near } = core.tenants.events;
  const series: { tenant: string; limit: string; share: number }[] = [];
  // Requests add to the set during the loop, which might then never end.
  const tenants = [...near];
  for (const tenant of tenants) {
    const found = findTenant(core, tenant);
    const usage = found && (await usageOf(core, found));
    const own = MEASURES.map((measure) => {
      const share = usage === undefined ? 0 : shareOf(usage, measure);
      return { tenant, limit: limitName(LIMITS[measure]), share };
    }).filter(({ share }) => share >= NEAR_SHARE);
    if (own.length === 0) near.delete(tenant);
    series.push(...own);
  }
  return series.sort((a, b) => b.share - a.share).slice(0, SERIES_MAX);
}
