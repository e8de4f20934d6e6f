import {
  defineOperation,
  type MessageOf,
  mountsOf,
  type Operation,
  type ReadContext,
  revision,
  type WriteContext,
} from '../../../../vault/index.ts';
import { authenticatorsIn, requireAuthMount, roleInPolicy } from '../device-settings.ts';
import { failure, refused } from '../errors.ts';
import { pkiSetting } from '../pki-setting.ts';
import { requireRole } from '../roles.ts';

/** The mounts that EST uses unless settings name others. */
const DEFAULT_MOUNT = 'pki';
const CERT_MOUNT = 'cert';
const AUTHENTICATORS = ['cert', 'userpass'] as const;
/** A label is a segment of a URL. It has no ":", so that it can't be mistaken for "MOUNT:ROLE". */
const LABEL = /^(?!\.+$)[\w.~-]{1,128}$/;

const fields = {
  enabled: {
    type: 'bool',
    widenedBy: 'enabling',
    about: 'Whether EST is enabled; true by default',
  },
  defaultMount: { type: 'bool', about: 'This mount responds to URLs without a label' },
  defaultPathPolicy: {
    type: 'string',
    max: 256,
    about: 'The role of requests without a label, as "role:NAME"',
  },
  labelToPathPolicy: {
    type: 'map',
    max: 256,
    about: 'Labels that lead to this mount, each with its role as "role:NAME"',
  },
  authenticators: {
    type: 'string',
    isJson: true,
    max: 4096,
    about:
      'Auth methods of devices, by their accessors: "cert" and "userpass"; none: the mount "cert"',
  },
} as const;

type EstConfig = MessageOf<typeof fields> & { readonly updatedAtMs: number };

const estConfig = pkiSetting<EstConfig>('est', {
  what: 'EstConfig',
  fields,
  defaults: { enabled: true, authenticators: '{}', updatedAtMs: 0 },
  readableFields: {
    updatedAtMs: { type: 'uint64', httpName: 'last_updated', about: 'When it was last changed' },
  },
  http: {
    fixed: {
      enable_sentinel_parsing: { is: false, why: 'there are no Sentinel policies' },
      audit_fields: { is: [], why: 'the audit log has the certificate that was issued' },
    },
  },
});

/** The settings of EST (RFC 7030), and the operation by which the HTTP API applies them to a request. */
export const estOperations: readonly Operation[] = [
  estConfig.show('Shows the EST settings'),
  estConfig.configure({
    ...estConfig.echo,
    summary: 'Changes the EST settings; omitted fields keep their values',
    async checked(config, { c }) {
      await requireValid(c, config);
      return { ...config, updatedAtMs: c.nowMs };
    },
  }),
  defineOperation({
    name: 'pki.findEstLabel',
    summary: 'Finds the mount, role and auth methods for the label of an EST request',
    pathTemplate: 'sys/internal/est-label',
    capability: 'read',
    access: 'anonymous',
    request: { label: { type: 'string', max: 1024, about: 'The label in the URL; empty: none' } },
    response: {
      revision,
      mount: { type: 'string', about: 'The mount of the CA' },
      role: { type: 'string', about: 'Its role; empty: none is set' },
      certMount: { type: 'string', about: 'The auth method for certificates; empty: none' },
      certRole: { type: 'string', about: 'Its role; empty: any that fits' },
      userpassMount: { type: 'string', about: 'The auth method for passwords; empty: none' },
    },
    run: {
      kind: 'read',
      async handle(c, { label }) {
        const { config, ...target } = targetOf(label, await allConfigs(c));
        if (!config.enabled)
          throw failure(
            'pki.not-found',
            'EST is disabled for this mount: set enabled at config/est',
          );
        return { ...target, ...(await loginsOf(c, config)) };
      },
    },
  }),
];

type NamespaceContext = Pick<ReadContext, 'storage' | 'namespace'>;

/** The settings of the namespace's mounts, by path. Mounts without settings are left out. */
async function allConfigs({
  storage,
  namespace,
}: NamespaceContext): Promise<Map<string, EstConfig>> {
  const configs = new Map<string, EstConfig>();
  for await (const one of mountsOf(storage, namespace.uuid, 'pki')) {
    const config = estConfig.read({ storage, mount: one });
    if (config !== undefined) configs.set(one.path, config);
  }
  return configs;
}

/** Returns the path policy for a label, if the mount has claimed the label. */
function policyFor(label: string, config: EstConfig): string | undefined {
  if (label === '') return config.defaultMount ? config.defaultPathPolicy : undefined;
  return Object.hasOwn(config.labelToPathPolicy, label)
    ? config.labelToPathPolicy[label]
    : undefined;
}

/** A label that no mount has claimed is "ROLE" or "MOUNT:ROLE". @throws StrongroomError `pki.not-found` */
function targetOf(label: string, configs: ReadonlyMap<string, EstConfig>) {
  for (const [path, config] of configs) {
    const policy = policyFor(label, config);
    if (policy !== undefined)
      return { mount: path, role: roleInPolicy('The policy', policy), config };
  }
  if (label === '' && configs.has(DEFAULT_MOUNT))
    throw failure(
      'pki.not-found',
      'The URL needs a label: no mount has default_mount at config/est',
    );
  const colon = label.lastIndexOf(':');
  const path = colon < 0 ? DEFAULT_MOUNT : label.slice(0, colon);
  return {
    mount: path,
    role: label.slice(colon + 1),
    config: configs.get(path) ?? estConfig.defaults,
  };
}

/** @throws StrongroomError `request.invalid` if an auth method doesn't exist. */
async function loginsOf({ storage, namespace }: NamespaceContext, config: EstConfig) {
  const authenticators = authenticatorsIn(config, AUTHENTICATORS);
  if (authenticators.length === 0) return { certMount: CERT_MOUNT };
  const logins = { certMount: '', certRole: '', userpassMount: '' };
  for (const { type, accessor, role } of authenticators) {
    const { path } = await requireAuthMount(storage, namespace.uuid, type, accessor);
    logins[type === 'cert' ? 'certMount' : 'userpassMount'] = path.slice('auth/'.length);
    if (type === 'cert') logins.certRole = role;
  }
  return logins;
}

/** @throws StrongroomError `request.invalid` */
async function requireValid(c: WriteContext, config: EstConfig): Promise<void> {
  if (config.defaultMount || config.defaultPathPolicy !== '')
    requireRole(c, roleInPolicy('default_path_policy', config.defaultPathPolicy));
  for (const [label, policy] of Object.entries(config.labelToPathPolicy)) {
    if (!LABEL.test(label))
      throw refused('A label must be 1 to 128 letters, digits, "_", ".", "~" or "-"');
    requireRole(c, roleInPolicy('label_to_path_policy', policy));
  }
  await loginsOf(c, config);
  const claimed = [...(config.defaultMount ? [''] : []), ...Object.keys(config.labelToPathPolicy)];
  for (const [path, other] of await allConfigs(c)) {
    const taken = claimed.find((label) => policyFor(label, other) !== undefined);
    if (path !== c.mount.path && taken !== undefined)
      throw refused(
        `The mount ${path} already has ${taken === '' ? 'default_mount' : `the label ${taken}`}`,
      );
  }
}
