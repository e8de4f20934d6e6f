import * as z from 'zod';
import {
  canonicalAddress,
  isLoopback,
  isNetwork,
  isStoreAddress,
  splitAddress,
} from '../../lib/index.ts';
import { auditTarget } from './audit-target-schema.ts';
import { bucketFields } from './bucket-schema.ts';
import { name, path } from './fields.ts';
import { hasOnePinSource, hsm, ONE_PIN_SOURCE, tokenFields } from './hsm-schema.ts';
import { kmsSlots } from './kms-schema.ts';
import { changeWebhook, endingWebhook, tracing, webhook } from './webhook-schema.ts';

const NAME_CHARS_MAX = 64;
export const LIST_ITEMS_MAX = 32;
const PROCESSES_MAX = 64;
const LIFE_MS = 768 * 3_600_000;
/** The longest configurable lifetime: a hundred years. */
const LIFE_MS_MAX = 100 * 365 * 86_400_000;

/** `host:port`, an IPv6 host in brackets. */
export const address = z
  .string()
  .max(300)
  .regex(/^(?:\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):\d{1,5}$/, 'must be host:port')
  .refine(
    (text) => Number(text.slice(text.lastIndexOf(':') + 1)) <= 65_535,
    'has a port over 65535',
  );

const milliseconds = (min: number, max: number) => z.int().min(min).max(max);

const pkcs11Slot = z
  .strictObject({
    name,
    kind: z.literal('pkcs11'),
    ...tokenFields,
    mechanism: z.enum(['aes-gcm', 'rsa-oaep-sha1', 'rsa-oaep-sha256']).optional(),
    rsaBits: z.literal([2048, 3072, 4096]).optional(),
    allowLaxToken: z.boolean().optional(),
  })
  .refine(hasOnePinSource, ONE_PIN_SOURCE);

const slot = z.discriminatedUnion('kind', [
  pkcs11Slot,
  z.strictObject({ name, kind: z.literal('shamir') }),
  z.strictObject({ name, kind: z.literal('dev'), path: path.optional() }),
  ...kmsSlots,
]);

export const unique = (items: readonly { readonly name: string }[]) =>
  new Set(items.map((item) => item.name)).size === items.length;

const days = (fallback: number) => z.int().min(1).max(36_500).default(fallback);

/** Backup settings. Never set by the API, because the machine's administrator decides where a node writes. */
const backups = z.strictObject({
  to: path.refine(
    (text) => !text.includes('://') || isStoreAddress(text),
    'must be a directory, s3://BUCKET/FOLDER, gs://BUCKET/FOLDER or az://CONTAINER/FOLDER',
  ),
  ...bucketFields,
  everyMs: milliseconds(1_000, 31 * 86_400_000).default(86_400_000),
  incremental: z.boolean().default(false),
  provedAgeMaxMs: milliseconds(1_000, 366 * 86_400_000).optional(),
  keep: z
    .strictObject({ allDays: days(1), dailyDays: days(31), monthlyDays: days(366) })
    .prefault({}),
  proofDir: path.optional(),
});

/** Insecure requests that older servers allowed, and that some clients still need. Off by default. */
const profile = z.strictObject({
  name: z.literal('vault-compat'),
  auditFolders: z.array(path).max(LIST_ITEMS_MAX).default([]),
  reachableByOthers: z.boolean().default(false),
});

const listener = { listen: address, advertise: address.optional() };

/** A KMIP port, which serves one mount. */
const kmipPort = z.strictObject({
  ...listener,
  mount: z.string().min(1).max(512).default('kmip'),
  namespace: z.string().max(1024).default(''),
  listener: z.string().max(128).default(''),
});

/** A certificate of another CA, for clients only. Nodes continue to use those of the cluster. */
const ownCertificate = z.strictObject({ certificateFile: path, keyFile: path });

const networks = z
  .array(z.string().max(64).refine(isNetwork, 'must be an address or a network such as 10.0.0.0/8'))
  .max(256);
const proxies = networks.min(1);

const port = z.int().min(1).max(65_535);

/** ACME settings. Never set by the API, because the machine's administrator decides what a node may reach. */
const acme = z.strictObject({
  allowAddresses: networks.default([]),
  httpPort: port.default(80),
  tlsPort: port.default(443),
});

/** Rotation settings. Never set by the API, because the machine's administrator decides what a node runs. */
const rotation = z.strictObject({
  programs: z
    .array(z.strictObject({ name, path }))
    .max(LIST_ITEMS_MAX)
    .refine(unique, 'two programs have the same name')
    .default([]),
  allowAddresses: networks.default([]),
});

/** External plug-ins. Never set by the API, because the machine's administrator decides what a node runs. */
const plugins = z.strictObject({
  folder: path.optional(),
  sandbox: z.enum(['auto', 'required', 'off']).default('required'),
  readable: z.array(path).max(LIST_ITEMS_MAX).default([]),
  allowEnv: z
    .array(z.string().regex(/^\w{1,128}$/))
    .max(LIST_ITEMS_MAX)
    .default([]),
  inNamespaces: z.boolean().default(false),
  log: z.boolean().default(false),
  timeoutMs: milliseconds(100, 25_000).default(20_000),
  processesMax: z.int().min(1).max(4096).default(64),
});

/** The proxies that are trusted to report the addresses of clients. */
const forwardedFor = z.strictObject({
  proxies,
  hopsSkipped: z.int().min(0).max(16).default(0),
  refuseOthers: z.boolean().default(false),
  refuseMissing: z.boolean().default(false),
});
const proxyProtocol = z.strictObject({ proxies, refuseOthers: z.boolean().default(false) });

/** One node's configuration file. `docs/reference/configuration.md` explains every field. */
export const nodeConfigSchema = z
  .strictObject({
    name,
    region: name.optional(),
    kind: z.enum(['voter', 'replica']).default('voter'),
    dataDir: path,
    sidecarDir: path.optional(),
    processes: z.union([z.literal('auto'), z.int().min(1).max(PROCESSES_MAX)]).default('auto'),
    memoryBytesMax: z
      .int()
      .min(128 * 1024 * 1024)
      .optional(),
    api: z.strictObject({
      ...listener,
      insecurePlaintext: z.boolean().default(false),
      alsoListen: z
        .array(z.strictObject({ listen: address, insecurePlaintext: z.boolean().default(false) }))
        .max(LIST_ITEMS_MAX)
        .default([]),
      tls: ownCertificate.optional(),
      tlsMin: z.enum(['1.2', '1.3']).default('1.3'),
      clientCaFile: path.optional(),
      idleMs: milliseconds(1_000, 86_400_000).default(620_000),
      forwardedFor: forwardedFor.optional(),
      proxyProtocol: proxyProtocol.optional(),
    }),
    peer: z.strictObject({
      ...listener,
      routes: z.record(z.string().max(NAME_CHARS_MAX), address).default({}),
    }),
    metrics: z.strictObject(listener).optional(),
    kmip: kmipPort.extend({ alsoListen: z.array(kmipPort).max(64).default([]) }).optional(),
    profile: profile.optional(),
    bootstrap: z.boolean().default(false),
    emptyAtFirst: z.boolean().default(false),
    standalone: z.boolean().default(false),
    lifeTimes: z
      .strictObject({
        defaultMs: milliseconds(1_000, LIFE_MS_MAX).optional(),
        maxMs: milliseconds(1_000, LIFE_MS_MAX).default(LIFE_MS),
      })
      .transform(({ maxMs, defaultMs = Math.min(LIFE_MS, maxMs) }) => ({ defaultMs, maxMs }))
      .refine(
        ({ defaultMs, maxMs }) => defaultMs <= maxMs,
        'has a defaultMs over its maxMs (default: 768 h)',
      )
      .optional(),
    join: z
      .strictObject({
        // A file next to the configuration. Only a node that joins needs it.
        tokenFile: path.default('join-token'),
        keyFile: path.optional(),
        hosts: z.array(z.string().min(1).max(253)).max(LIST_ITEMS_MAX).default([]),
        addresses: z.array(address).min(1).max(LIST_ITEMS_MAX),
        caFile: path.optional(),
        insecurePlaintext: z.boolean().default(false),
      })
      .refine(
        ({ keyFile, insecurePlaintext }) => keyFile === undefined || !insecurePlaintext,
        'has a keyFile, which needs TLS',
      )
      .refine(
        ({ keyFile, hosts }) => keyFile !== undefined || hosts.length === 0,
        'has hosts, which need a keyFile; with a join token, name them when you create it (--host)',
      )
      .optional(),
    seal: z.strictObject({
      slots: z
        .array(slot)
        .min(1)
        .max(LIST_ITEMS_MAX)
        .refine(unique, 'two slots have the same name'),
    }),
    hsms: z
      .array(hsm)
      .max(LIST_ITEMS_MAX)
      .refine(unique, 'two HSMs have the same name')
      .default([]),
    tracing: tracing.optional(),
    emergency: z
      .strictObject({
        webhooks: z
          .array(webhook)
          .max(8)
          .refine(unique, 'two webhooks have the same name')
          .default([]),
      })
      .prefault({}),
    changes: z
      .strictObject({
        webhooks: z
          .array(changeWebhook)
          .max(16)
          .refine(unique, 'two webhooks have the same name')
          .default([]),
      })
      .prefault({}),
    inventory: z
      .strictObject({
        webhooks: z
          .array(endingWebhook)
          .max(8)
          .refine(unique, 'two webhooks have the same name')
          .default([]),
      })
      .prefault({}),
    audit: z
      .strictObject({
        devices: z
          .strictObject({ folders: z.array(path).max(LIST_ITEMS_MAX).default([]) })
          .optional(),
        files: z
          .array(
            z.strictObject({
              name,
              path,
              sync: z.boolean().default(false),
              rotate: z.boolean().optional(),
              compress: z.boolean().optional(),
              ageMinMs: milliseconds(0, LIFE_MS_MAX).optional(),
            }),
          )
          .max(LIST_ITEMS_MAX)
          .refine(unique, 'two files have the same name')
          .refine(
            (files) => new Set(files.map((file) => file.path)).size === files.length,
            'two files have the same path: each needs a chain of its own',
          )
          .default([]),
        targets: z
          .array(auditTarget)
          .max(LIST_ITEMS_MAX)
          .refine(unique, 'two targets have the same name')
          .default([]),
      })
      .prefault({}),
    raft: z
      .strictObject({
        tickMs: milliseconds(5, 5_000).default(50),
        heartbeatTicks: z.int().min(1).max(100).default(2),
        electionTicks: z.int().min(3).max(1_000).default(12),
        leaseReads: z.boolean().default(false),
        leaseDriftPercent: z.int().min(1).max(50).default(10),
        logKeepBytes: z
          .int()
          .min(256 * 1024)
          .max(1024 ** 4)
          .default(128 * 1024 * 1024),
        catchUpKeepBytes: z
          .int()
          .min(256 * 1024)
          .max(1024 ** 4)
          .default(1024 ** 3),
      })
      .refine(
        (raft) => raft.electionTicks > 2 * raft.heartbeatTicks,
        'needs electionTicks over twice heartbeatTicks, or every lost heartbeat causes an election',
      )
      .prefault({}),
    replica: z
      .strictObject({
        stalenessMaxMs: milliseconds(100, 3_600_000).default(10_000),
        upstreams: z.array(address).max(LIST_ITEMS_MAX).default([]),
      })
      .prefault({}),
    integrity: z
      .strictObject({
        compareEveryMs: milliseconds(100, 3_600_000).default(10_000),
        verifyEveryMs: milliseconds(0, 31 * 86_400_000).default(6 * 3_600_000),
        scrubEveryMs: milliseconds(1_000, 31 * 86_400_000).default(12 * 3_600_000),
        verifyRecordsPerSecondMax: z.int().min(100).max(10_000_000).default(50_000),
      })
      .prefault({}),
    backups: backups.optional(),
    limits: z
      .strictObject({
        requestBytesMax: z
          .int()
          .min(4_096)
          .max(64 * 1024 * 1024)
          .default(2 * 1024 * 1024),
        requestsInFlightMax: z.int().min(1).max(1_000_000).default(4_096),
        requestsPerSecondMax: z.int().min(1).max(10_000_000).optional(),
        connectionsMax: z.int().min(1).max(1_000_000).default(8_192),
        peerConnectionsMax: z.int().min(8).max(1_000_000).default(1_024),
        metricsConnectionsMax: z.int().min(1).max(1_000_000).default(100),
        kmipConnectionsMax: z.int().min(1).max(1_000_000).default(1_024),
        addressSharePercent: z.int().min(1).max(100).default(75),
        namespacesBelowMax: z.int().min(1).max(4_096).default(1_024),
      })
      .prefault({}),
    acme: acme.prefault({}),
    rotation: rotation.prefault({}),
    plugins: plugins.prefault({}),
    log: z
      .strictObject({
        level: z.enum(['debug', 'info', 'warn', 'error', 'silent']).default('info'),
        file: path.optional(),
      })
      .prefault({}),
  })
  .superRefine((config, context) => {
    const issue = (at: string, message: string) =>
      context.addIssue({ code: 'custom', path: at.split('.'), message });
    if (config.bootstrap && config.kind !== 'voter') {
      issue('bootstrap', 'needs kind "voter": the first node of a cluster must vote');
    }
    const { alsoListen } = config.api;
    const listens = [config.api, ...alsoListen].map(({ listen }) => splitAddress(listen).host);
    if (config.profile?.reachableByOthers === false && !listens.every(isLoopback)) {
      issue(
        'profile',
        `"${config.profile.name}" lets anybody who reaches api.listen start and cancel ceremonies: listen on 127.0.0.1, or set profile.reachableByOthers if you want that`,
      );
    }
    if (config.api.insecurePlaintext && config.api.tls !== undefined) {
      issue('api.tls', 'cannot be combined with api.insecurePlaintext: set one of the two');
    }
    if (config.api.insecurePlaintext && !alsoListen.every((one) => one.insecurePlaintext)) {
      issue(
        'api.alsoListen',
        'has an address with TLS, but api.listen has none: swap the two addresses',
      );
    }
    for (const part of ['api', 'peer'] as const) {
      if (config[part].advertise === undefined && isWildcard(config[part].listen)) {
        issue(`${part}.advertise`, 'is required when listen is a wildcard address');
      }
    }
  });

function isWildcard(listen: string): boolean {
  return ['0.0.0.0', '::'].includes(canonicalAddress(splitAddress(listen).host));
}

/** The configuration in a file, where fields with defaults may be left out. */
export type NodeConfigInput = z.input<typeof nodeConfigSchema>;

/** The configuration that a node uses: defaults filled in, paths absolute. */
export type NodeConfig = z.output<typeof nodeConfigSchema>;

export type SealSlotConfig = NodeConfig['seal']['slots'][number];
