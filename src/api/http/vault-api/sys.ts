import { hasCode } from '../../../lib/index.ts';
import { NOTHING_MOUNTED } from '../../../vault/index.ts';
import type { ResponseFormatter } from '../fields/declared-response.ts';
import { type FixedSettings, refuseOthers } from '../fields/fixed-settings.ts';
import type { JsonObject } from '../fields/json.ts';
import { timeText } from '../fields/vault-time.ts';
import { onlyWarnings } from '../fields/warnings.ts';
import { allSorted } from '../pages.ts';
import { aliasRoute, type Route, type RouteCall, route } from '../route.ts';
import { auditOptions } from './audit-options.ts';
import { auditedHeaderRoutes } from './audited-headers.ts';
import { clusterRoutes } from './cluster.ts';
import { metricsAsJson } from './metrics-json.ts';
import { type Mount, mountOf } from './mounts.ts';
import { namespaceRoutes } from './namespaces.ts';
import { nodeSettingRoutes } from './node-settings.ts';
import { pageHeaderRoutes } from './page-headers.ts';
import { pluginRoutes } from './plugins.ts';

/** Routes for mounts, policies, namespaces and the audit log. */
export const sysRoutes = (wallMs: () => number, format: ResponseFormatter): readonly Route[] => [
  ...policyRoutes('sys/policies/acl', (policy) => policy),
  // `sys/policy` is the older path for policies, with other names for the same fields.
  ...policyRoutes('sys/policy', ({ policy, ...rest }) => ({ ...rest, rules: policy })),
  aliasRoute('policy.list', 'read', 'sys/policy', async (c) => {
    const keys = await policyNames(c);
    return { data: { keys, policies: keys }, isDoubled: true };
  }),
  ...clusterRoutes,
  ...nodeSettingRoutes,
  ...pluginRoutes,
  // Vault's command line requests this before each of its `kv` commands.
  route('read', 'sys/internal/ui/mounts/{path}', async (c) => {
    const path = (c.path['path'] ?? '').replace(/\/$/, '');
    const found = await c.invoke('namespace.findMount', { path });
    return { data: { ...mountOf(found), path: `${String(found.path)}/` } };
  }),
  route('read', 'sys/internal/ui/mounts', async (c) => {
    const isAnonymous = c.token === undefined;
    const { secrets, auth } = await c.invoke(
      isAnonymous ? 'namespace.listedMounts' : 'namespace.reachableMounts',
    );
    const byPath = (mounts: readonly Mount[] = []) =>
      Object.fromEntries(
        mounts.map((mount) => {
          const { type, description, options, ...rest } = mountOf(mount);
          const body: JsonObject = { type, description, options };
          return [`${String(mount.path)}/`, isAnonymous ? body : { ...body, ...rest }];
        }),
      );
    return { data: { secret: byPath(secrets), auth: byPath(auth) } };
  }),
  ...(['read', 'list'] as const).map((verb) =>
    route(verb, 'sys/internal/ui/namespaces', async (c) => {
      const names = await allSorted(c, 'namespace.listReachable', {}, 'names');
      return { data: { keys: names.map((name) => `${name}/`) } };
    }),
  ),
  route('read', 'sys/metrics', async (c) => {
    const { contentType, text = '' } = await c.invoke('cluster.metrics');
    // Prometheus is recognised by its `Accept` header, because its configuration may not name the format.
    const isPrometheus = /^application\/openmetrics-text|version=0\.0\.4/.test(c.accept);
    if ((c.query.text('format') ?? (isPrometheus ? 'prometheus' : '')) === 'prometheus')
      return { raw: { type: contentType ?? '', body: text } };
    return { bare: await metricsAsJson(text, wallMs()) };
  }),
  route('read', 'sys/internal/ui/resultant-acl', async (c) => {
    const { root, rules } = await c.invoke('namespace.ownRules');
    const ownRules = rules ?? [];
    const of = (isGlob: boolean) =>
      Object.fromEntries(
        ownRules
          .filter(({ path = '' }) => path.endsWith('*') === isGlob)
          .map(({ path = '', capabilities }) => [path.replace(/\*$/, ''), { capabilities }]),
      );
    return { data: { root: root === true, exact_paths: of(false), glob_paths: of(true) } };
  }),
  route('read', 'sys/audit', async (c) => {
    const { sinks } = await c.invoke('audit.list');
    const found = sinks ?? [];
    const entries = found.map(({ name, kind, target, description, sync, local, mode }) => [
      `${String(name)}/`,
      {
        type: kind,
        description,
        local: local === true,
        options: {
          file_path: target,
          ...(sync === true ? { sync: 'true' } : {}),
          ...(mode ? { mode: `0${mode.toString(8)}` } : {}),
        },
        path: `${String(name)}/`,
      },
    ]);
    return { data: Object.fromEntries(entries) as JsonObject, isDoubled: true };
  }),
  route('write', 'sys/audit/{name}', async (c) => {
    const options = c.fields.inside('options', c.fields.map('options'));
    const { mode, warnings } = auditOptions(options);
    await c.invoke('audit.enable', {
      name: c.path['name']?.replace(/\/$/, ''),
      type: c.fields.text('type') ?? '',
      path: options.text('file_path') ?? options.text('path') ?? '',
      sync: options.flag('sync') ?? false,
      description: c.fields.text('description') ?? '',
      local: c.fields.flag('local') ?? false,
      mode,
    });
    return warnings.length === 0 ? undefined : { headerWarnings: warnings };
  }),
  route('delete', 'sys/audit/{name}', async (c) => {
    const name = c.path['name'] ?? '';
    await c.invoke('audit.disable', { name }).catch(async (error: unknown) => {
      // Disabling a missing audit device succeeds, because cleanup scripts rely on that.
      const { sinks } = await c.invoke('audit.list');
      const isThere = (sinks ?? []).some((sink) => sink.name === name);
      if (isThere) throw error;
    });
    return undefined;
  }),
  ...auditedHeaderRoutes,
  ...pageHeaderRoutes,
  ...namespaceRoutes(format),
];

const ENDLESS = 'policies do not expire';
/**
 * Policy settings that only OpenBao has. They are refused, because the caller would believe that the policy expires.
 */
const FIXED: FixedSettings = {
  expiration: { is: '', why: ENDLESS },
  ttl: { is: '', or: [0], why: ENDLESS },
};

function policyRoutes(base: string, shaped: (policy: JsonObject) => JsonObject): readonly Route[] {
  const isDoubled = base === 'sys/policy';
  return [
    aliasRoute('policy.list', 'list', base, async (c) => {
      const keys = await policyNames(c);
      return isDoubled ? { data: { keys, policies: keys }, isDoubled } : { data: { keys } };
    }),
    aliasRoute('policy.get', 'read', `${base}/{name}`, async (c) => {
      const found = await c
        .invoke('policy.get', { name: c.path['name'] })
        .catch((error: unknown) => {
          if (!hasCode(error, 'policy.protected')) throw error;
        });
      // The root policy is returned as empty, because scripts that back up all policies read it, too.
      if (found === undefined) return { data: shaped({ name: 'root', policy: '' }), isDoubled };
      const { name, policy, version, writtenAtMs, casRequired } = found;
      const modified = writtenAtMs ? { modified: timeText(writtenAtMs) } : {};
      const data = shaped({ name, policy, version, cas_required: casRequired, ...modified });
      return { data, isDoubled };
    }),
    aliasRoute('policy.put', 'write', `${base}/{name}`, async (c) => {
      refuseOthers(FIXED, c.fields);
      const text = c.fields.text('policy') ?? c.fields.text('rules') ?? '';
      const { warnings } = await c.invoke('policy.put', {
        name: c.path['name'],
        policy: plainPolicy(text),
        ...checkAndSetOf(c),
      });
      // Warnings about missing mounts are dropped, because programs write policies first and treat any body as a
      // failure.
      const relevant = (warnings ?? []).filter((warning) => !warning.endsWith(NOTHING_MOUNTED));
      return onlyWarnings('policy.put', relevant);
    }),
    aliasRoute('policy.delete', 'delete', `${base}/{name}`, async (c) => {
      await c.invoke('policy.delete', { name: c.path['name'], cas: c.fields.count('cas') });
      return undefined;
    }),
  ];
}

/**
 * Reads OpenBao's check-and-set, where -1 means that the policy must be new. A write with `cas` that doesn't repeat
 * `cas_required` switches it off. A write without `cas` is refused while it is on.
 */
function checkAndSetOf({ fields }: RouteCall) {
  const cas = fields.isNegative('cas') ? 0 : fields.count('cas');
  const casRequired = fields.flag('cas_required') === true;
  if (cas !== undefined) return { cas, casRequired };
  return casRequired ? { casRequired } : {};
}

/** Decodes a policy that was sent in base 64, which is recognised by having no braces. */
function plainPolicy(text: string): string {
  if (!/^[A-Za-z0-9+/=\s]+$/.test(text)) return text;
  const plain = Buffer.from(text, 'base64').toString('utf8');
  return plain.includes('{') ? plain : text;
}

function policyNames(c: RouteCall): Promise<readonly string[]> {
  return allSorted(c, 'policy.list', {}, 'names');
}
