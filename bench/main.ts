/** `npm run bench -- PROGRAM`: every measurement in `docs/contributing/benchmarks.md`. */
import { runNamed } from '../scripts/run-named.ts';

const about = {
  apply: 'what one node pays for a committed write',
  audit: 'the audit log: records, files and forwarding',
  backups: 'an incremental backup',
  barrier: 'encryption of what is stored',
  broker: 'requests through the broker beside a plain proxy',
  builds: 'this build beside another one, by requests',
  'catch-up': 'a new read replica',
  certificates: 'an authority with few and with very many certificates',
  delivery: 'a changed secret on its way to agents and pods',
  engines: 'encrypting, signing and issuing certificates in one process',
  etcd: 'puts and gets beside a three-node etcd',
  failover: 'the first write after the leader was killed',
  fingerprints: 'the register of leaked values',
  guard: 'requests, memory and a command beside the last release',
  functions: 'the first secret of a function, from the start of its process',
  growth: 'a put with a thousand and a million secrets stored',
  hashicorp:
    "requests of Vault's Go library, and a fail-over, beside three voters of HashiCorp Vault",
  hsm: 'signatures with a key in an HSM',
  http: 'the HTTP API beside a bare JSON echo',
  idle: 'a node without requests',
  import: 'an import from another vault',
  inventory: 'lists of owners, ages and problems',
  kmip: "KMIP beside PyKMIP's server, and Locate among many keys",
  large: 'one voter with ten million secrets beside one with a thousand',
  leader: 'a profile of the leader under load',
  leases: 'voters with many live tokens and leases',
  logins: 'logins of a PostgreSQL beside the same statements',
  openbao: 'memory, requests, a command and tenants beside a running OpenBao',
  'left-by-jobs': 'the memory and data that short-lived jobs leave behind',
  'many-tenants': 'a cluster with many tenants beside one with ten',
  memory: 'the memory of nodes: empty, under load and after it',
  'move-in': 'an import from a snapshot of another vault',
  processes: 'one node with as many processes as there are cores',
  regions: 'a distant region: reads, logins, a slow link and an outage',
  'partial-restore': 'time and memory of restoring one secret or one mount',
  'restore-namespaces': 'dry run, restore and carry-forward with many namespaces',
  restore: 'secrets back from a snapshot',
  search: 'searching names',
  soak: 'an hour of mixed requests, with flat memory, descriptors and disk use',
  start: 'how long a node and a command take to start',
  tenants: "200 tenants' latency beside a careless one, and without it",
  transit: 'encrypting, signing and issuing beside an echo or an OpenBao',
  vault: 'what requests cost in one process',
};

const programs = Object.fromEntries(
  Object.entries(about).map(([name, text]) => [name, { file: `bench/${name}.ts`, about: text }]),
);
await runNamed({ name: 'bench', programs });
