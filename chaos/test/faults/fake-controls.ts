import { StrongroomError } from '../../../src/lib/index.ts';
import type { VaultClient } from '../../environments/environment.ts';
import type { FaultControls } from '../../environments/fault-controls.ts';

const SHARES_NEEDED = 3;

interface FakeRequest {
  readonly node?: number;
  readonly share?: string;
  readonly auto?: boolean;
  readonly plaintext?: Uint8Array;
  readonly ciphertext?: unknown;
}

/** Fake fault controls that only record their state. `left` lists everything that was not undone. */
export class FakeControls {
  readonly #left = new Map<string, string>();
  readonly #copies = new Map<string, string>();
  readonly #disks = new Map<string, string>();
  readonly calls: string[] = [];
  /** Whether nodes refuse to start with a damaged disk. */
  refusesDamage = false;
  #members = 0;
  readonly #shares = new Map<string, number>();

  get left(): readonly string[] {
    return [...this.#left].map(([what, how]) => `${what}: ${how}`).sort();
  }

  get controls(): FaultControls {
    const done = () => Promise.resolve();
    const lay = (kind: string) => (layer: string, change: unknown, more?: unknown) =>
      this.#set(`${kind} ${layer}`, JSON.stringify([change, more]));
    const lift = (kind: string) => (layer: string) => this.#clear(`${kind} ${layer}`);
    return {
      process: {
        kill: (node) => this.#set(`process ${node}`, 'down'),
        cutPower: (node) => this.#set(`process ${node}`, 'down'),
        stop: (node) => this.#set(`process ${node}`, 'down'),
        start: (node) => this.#start(node),
        pause: (node) => this.#set(`paused ${node}`, 'paused'),
        resume: (node) => this.#clear(`paused ${node}`),
        useBuild: (node, build) =>
          build === 'own' ? this.#clear(`build ${node}`) : this.#set(`build ${node}`, build),
      },
      network: { addLayer: lay('network'), removeLayer: lift('network') },
      clock: { addLayer: lay('clock'), removeLayer: lift('clock') },
      audit: { addLayer: lay('audit'), removeLayer: lift('audit') },
      disk: {
        limit: lay('space'),
        unlimit: lift('space'),
        addSyncLayer: lay('sync'),
        removeSyncLayer: lift('sync'),
        copyDisk: (node, copy) => {
          this.#copies.set(`${node} ${copy}`, this.#disks.get(node) ?? 'whole');
          return this.#set(`copy ${node} ${copy}`, 'kept');
        },
        restoreDisk: (node, copy) => {
          this.#disks.set(node, this.#copies.get(`${node} ${copy}`) ?? this.diskOf(node));
          return done();
        },
        forget: (node, copy) => this.#clear(`copy ${node} ${copy}`),
        flipBits: (node) => this.#damage(node),
        cutTail: (node) => this.#damage(node),
        replace: (node) => this.#start(node),
      },
      hsm: {
        addLayer: lay('hsm'),
        removeLayer: lift('hsm'),
        endSessions: () => Promise.resolve(1),
        removeToken: () => this.#set('token', 'away'),
        returnToken: () => this.#clear('token'),
        wrongPin: (node) => this.#set(`pin ${node}`, 'wrong'),
        rightPin: (node) => this.#clear(`pin ${node}`),
      },
      backups: {
        takeAway: () => this.#set('backups', 'away'),
        bringBack: () => this.#clear('backups'),
        corrupt: () => this.#set('backups', 'spoilt'),
        spare: () => this.#clear('backups'),
        list: () => Promise.resolve([]),
        listVerified: () => Promise.resolve([]),
        find: () => Promise.reject(new Error('There are none')),
        inspect: () => Promise.resolve('a backup'),
      },
      database: {
        port: 1,
        admin: { username: 'admin', password: 'admin' },
        // A login is refused after it was revoked.
        query: () =>
          this.#isTakenBack()
            ? Promise.reject(Object.assign(new Error('refused'), { code: '28P01' }))
            : Promise.resolve([]),
        kill: () => this.#set('database', 'down'),
        start: () => this.#clear('database'),
        cutOff: () => this.#set('way to the database', 'cut'),
        connect: () => this.#clear('way to the database'),
      },
      plugins: {
        command: 'accounts',
        sha256: '',
        settings: { url: '', username: 'admin', password: 'admin' },
        accounts: () => [],
        remove: (node) => this.#set(`plug-in of ${node}`, 'missing'),
        install: (node) => this.#clear(`plug-in of ${node}`),
      },
      agent: {
        pathOf: (name) => name,
        supply: done,
        kill: () => this.#set('agent', 'down'),
        start: () => this.#clear('agent'),
        cutOff: () => this.#set('way of the agent', 'cut'),
        connect: () => this.#clear('way of the agent'),
        fill: () => this.#set('disk of the agent', 'full'),
        free: () => this.#clear('disk of the agent'),
      },
      membership: {
        add: async () => {
          const name = `extra-${++this.#members}`;
          await this.#set(`member ${name}`, 'there');
          return name;
        },
        remove: (name) => this.#clear(`member ${name}`),
      },
    };
  }

  diskOf(node: string): string {
    return this.#disks.get(node) ?? 'whole';
  }

  /** An open client counts as left over until it is closed. */
  client(): Promise<VaultClient> {
    const name = `client ${this.calls.length}-${this.#left.size}`;
    void this.#set(name, 'open');
    const call = async (
      operation: string,
      request: FakeRequest,
      options?: { readonly address?: string },
    ) => {
      this.calls.push(operation);
      await new Promise((resolve) => setImmediate(resolve));
      return this.#answer(operation, request, options?.address ?? '');
    };
    async function* saveSnapshot() {
      yield await Promise.resolve(new Uint8Array(1));
    }
    const client = { call, saveSnapshot, close: () => this.#clear(name) };
    return Promise.resolve(client as unknown as VaultClient);
  }

  /** Answers only with the fields that faults read. */
  async #answer(
    operation: string,
    { node, share, auto, plaintext, ciphertext }: FakeRequest,
    address: string,
  ): Promise<object> {
    switch (operation) {
      case 'cluster.status': {
        const members = ['voter-1', 'voter-2'].map((name, at) => {
          const role = at === 0 ? 'leader' : 'follower';
          return { node: at + 1, name, region: 'local', kind: 'voter', role };
        });
        return { members: members.map((one) => ({ ...one, apiAddress: one.name })) };
      }
      case 'cluster.backups':
        return { last: { result: this.#left.has('backups') ? 'failed' : 'proved', reason: '' } };
      case 'cluster.demote':
        await this.#set(`voter ${node}`, 'learns');
        return {};
      case 'cluster.promote':
        await this.#clear(`voter ${node}`);
        return {};
      case 'seal.addSlot':
        await this.#set('slot', 'added');
        return { shares: ['aaaa', 'bbbb', 'cccc'] };
      case 'seal.removeSlot':
        await this.#clear('slot');
        return {};
      case 'seal.seal':
        await this.#set('sealed', 'by hand');
        return {};
      case 'seal.unseal':
        if (auto === true) await this.#clear('sealed');
        // A wrong share is recognised by its one different letter.
        else if (new Set(share).size > 1)
          throw new StrongroomError('seal.share-invalid', 'Not a share');
        else this.#shares.set(address, (this.#shares.get(address) ?? 0) + 1);
        return {};
      case 'seal.status':
        return { sealed: this.#isSealed(address), sharesGiven: 0 };
      case 'namespace.listMounts':
      case 'namespace.listAuth':
        return { mounts: [] };
      case 'transit.encrypt':
      case 'transit.decrypt':
        return { ciphertext: plaintext, plaintext: ciphertext };
      case 'leak.findLogin':
        return { leases: ['a lease'] };
      case 'token.lookupSelf':
        if (this.#isTakenBack())
          throw new StrongroomError('auth.permission-denied', 'It has ended');
        return {};
      default:
        return { token: 'a token' };
    }
  }

  #isTakenBack(): boolean {
    return ['lease.revoke', 'leaver.end'].some((one) => this.calls.includes(one));
  }

  /** Sealed manually, or because the node started without its HSM and has not received enough shares. */
  #isSealed(address: string): boolean {
    const isHsmAway = [...this.#left.keys()].some((what) => what.startsWith('hsm '));
    const isShort = (this.#shares.get(address) ?? 0) < SHARES_NEEDED;
    return this.#left.has('sealed') || (isHsmAway && isShort);
  }

  isUp(node: string): boolean {
    return !this.#left.has(`process ${node}`);
  }

  #start(node: string): Promise<void> {
    if (this.refusesDamage && this.diskOf(node) === 'damaged')
      return Promise.reject(new Error('the log is corrupt'));
    return this.#clear(`process ${node}`);
  }

  #damage(node: string): Promise<string> {
    this.#disks.set(node, 'damaged');
    return Promise.resolve(`the disk of ${node}`);
  }

  #set(what: string, how: string): Promise<void> {
    this.#left.set(what, how);
    return Promise.resolve();
  }

  #clear(what: string): Promise<void> {
    this.#left.delete(what);
    return Promise.resolve();
  }
}
