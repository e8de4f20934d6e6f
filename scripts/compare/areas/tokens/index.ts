/** Tokens from `auth/token` and from logins: who gets one, with which policies, and how long it lives with renewals. */
import { durationMs } from '../../../../src/lib/index.ts';
import {
  type Body,
  defineArea,
  marked,
  type Reply,
  type Side,
  seconds,
} from '../../search/index.ts';
import { type Case, casesOf, type Step } from './cases.ts';
import { deliberate } from './deliberate.ts';

const PASSWORD = marked('password');
const UNTUNED = { default_lease_ttl: 'system', max_lease_ttl: 'system' };

export const area = defineArea<Case>({
  async start({ fields, ours, vault }) {
    for (const side of [ours, vault])
      for (const [name, more] of Object.entries({ maker: [], sudoer: ['sudo'] })) {
        const path = { 'auth/token/create*': { capabilities: ['update', ...more] } };
        await side.must('PUT', `sys/policies/acl/${name}`, { policy: JSON.stringify({ path }) });
      }
    const locks = { ours: newLock(), vault: newLock() };
    return {
      cases: await casesOf(fields),
      play({ method, steps }, side) {
        // A server has only one `auth/token`, so a case that tunes it runs alone.
        const tunes = steps.some(({ act }) => act === 'tune');
        return locks[side.name](tunes, async () => {
          const story = new Story(method, side);
          for (const step of steps) await story.take(step);
          await story.end();
          if (tunes) await side.must('POST', 'sys/auth/token/tune', UNTUNED);
        });
      },
    };
  },
  deliberate,
});

/** Returns a lock that many can share, or one can hold alone. */
function newLock() {
  let all: Promise<unknown> = Promise.resolve();
  let exclusive = all;
  return (isExclusive: boolean, work: () => Promise<void>): Promise<void> => {
    const done = (isExclusive ? all : exclusive).then(work);
    all = Promise.allSettled([all, done]).then(() => undefined);
    if (isExclusive) exclusive = all;
    return done;
  };
}

interface Token {
  readonly token: string;
  readonly accessor: string;
  readonly isRoot: boolean;
  readonly firstTtl: number;
  readonly parent?: Token;
  /** The step that made it, and those that have renewed it. */
  readonly steps: Step[];
}

/** The steps of one case on one server. */
class Story {
  readonly #method: Case['method'];
  readonly #side: Side;
  readonly #role: string;
  readonly #tokens: Token[];
  readonly #history: Step[] = [];
  #mount: string | undefined;

  constructor(method: Case['method'], side: Side) {
    this.#method = method;
    this.#side = side;
    this.#role = `auth/token/roles/${side.id}`;
    this.#tokens = [{ token: side.token, accessor: '', isRoot: true, firstTtl: 0, steps: [] }];
  }

  async take(step: Step): Promise<void> {
    const side = this.#side;
    this.#history.push(step);
    switch (step.act) {
      case 'tune':
        return void (await side.ask(step.act, 'POST', 'sys/auth/token/tune', step.body));
      case 'tune method':
        return void (await side.ask(
          step.act,
          'POST',
          `sys/${await this.#methodPath()}/tune`,
          step.body,
        ));
      case 'write role':
        side.defer(() => side.send('DELETE', this.#role));
        return await this.#writeRole(step, this.#role, step.body);
      case 'write login role':
        return await this.#writeRole(step, this.#loginRole(await this.#methodPath()), step.body);
      case 'delete role':
        return void (await side.must('DELETE', this.#role));
      case 'log in':
        return await this.#logIn(step);
      case 'create':
        return await this.#create(step);
      default:
        return await this.#use(step);
    }
  }

  /** Shows which tokens have survived. */
  async end(): Promise<void> {
    for (const one of this.#tokens.slice(1)) {
      const options = { isProbe: true, about: this.#about(one) };
      const { ok, data } = await this.#side.ask(
        'look up',
        'POST',
        'auth/token/lookup',
        { token: one.token },
        options,
      );
      if (ok) this.#side.observe('in the end', { uses: data.num_uses, orphan: data.orphan });
    }
  }

  async #writeRole(step: Step, path: string, body: Body): Promise<void> {
    if (!(await this.#side.ask(step.act, 'POST', path, body, { about: { body } })).ok) return;
    const { data } = await this.#side.must('GET', path);
    // These are verdicts, because the rest of the case depends on them.
    for (const [name, value] of Object.entries(body)) {
      const isOlder = `token_${name}` in data;
      const stored = data[isOlder ? `token_${name}` : name];
      if (isOlder && `token_${name}` in body) continue;
      if (value === '' && typeof stored === 'number')
        this.#side.verdict('takes an empty duration', stored === 0);
      else if (isOlder && name !== 'policies')
        this.#side.verdict('takes an older name', isSame(stored, value));
    }
  }

  async #methodPath(): Promise<string> {
    if (this.#mount !== undefined) return this.#mount;
    this.#mount = (await this.#side.auth(this.#method)).path;
    const role = this.#loginRole(this.#mount);
    if (this.#method === 'userpass') await this.#side.must('POST', role, { password: PASSWORD });
    else {
      await this.#side.must('POST', role, { role_id: 'app' });
      await this.#side.must('POST', `${role}/custom-secret-id`, { secret_id: PASSWORD });
    }
    return this.#mount;
  }

  #loginRole(mount: string): string {
    return `${mount}/${this.#method === 'userpass' ? 'users' : 'role'}/app`;
  }

  async #logIn(step: Step): Promise<void> {
    const mount = await this.#methodPath();
    const options = { token: '' };
    const reply = await (this.#method === 'userpass'
      ? this.#side.ask('log in', 'POST', `${mount}/login/app`, { password: PASSWORD }, options)
      : this.#side.ask(
          'log in',
          'POST',
          `${mount}/login`,
          { role_id: 'app', secret_id: PASSWORD },
          options,
        ));
    await this.#add(step, reply, undefined);
  }

  async #create(step: Extract<Step, { act: 'create' }>): Promise<void> {
    const parent = this.#tokens.at(-1 - (step.by % this.#tokens.length));
    const path = `auth/token/${step.path.replace('ROLE', this.#side.id)}`;
    const about = { step, body: step.body };
    const reply = await this.#side.ask('create', 'POST', path, step.body, {
      token: parent?.token ?? '',
      about,
    });
    await this.#add(step, reply, parent);
  }

  async #add(step: Step, { ok, auth }: Reply, parent: Token | undefined): Promise<void> {
    if (!ok) return;
    const found = await this.#lookUp({ token: auth.client_token });
    const made = {
      token: auth.client_token,
      accessor: auth.accessor,
      isRoot: auth.policies?.includes('root'),
      firstTtl: found.data.creation_ttl,
      steps: [step],
      ...(parent && { parent }),
    };
    this.#tokens.push(made);
    // These are verdicts, because the rest of the case depends on them.
    const about = { step, token: found.data };
    this.#side.verdict('has no parent', auth.orphan, '', { about });
    this.#side.verdict('is stored', auth.token_type === 'service', '', { about });
    this.#side.verdict('is bound', found.data.bound_cidrs?.length > 0, '', { about });
    this.#side.verdict('has default', auth.policies?.includes('default') ?? false, '', { about });
    this.#side.observe('new token', await this.#meaning(made, auth, found), {
      ...this.#about(made),
      step,
    });
  }

  async #use(step: Extract<Step, { token: number }>): Promise<void> {
    const made = this.#tokens.slice(1);
    const one = made.at(-1 - (step.token % made.length));
    if (one === undefined) return;
    const path = step.act === 'use' ? 'lookup-self' : step.path;
    const { token, accessor } = one;
    const named = path.endsWith('-accessor') ? { accessor } : { token };
    const isSelf = path.endsWith('-self');
    const wasLastUse = path === 'renew-self' && (await this.#lookUp(one)).data.num_uses === 1;
    const body = { ...(step.act === 'renew' && step.body), ...(!isSelf && named) };
    const options = { ...(isSelf && { token }), about: { ...this.#about(one), step, wasLastUse } };
    const { ok, auth } = await this.#side.ask(
      step.act,
      step.act === 'use' ? 'GET' : 'POST',
      `auth/token/${path}`,
      body,
      options,
    );
    if (!ok || step.act !== 'renew') return;
    one.steps.push(step);
    this.#side.observe('renewed token', await this.#meaning(one, auth, await this.#lookUp(one)), {
      ...this.#about(one),
      step,
    });
  }

  #about(token: Token) {
    const copy = (one: Token): Token => ({
      ...one,
      steps: [...one.steps],
      ...(one.parent && { parent: copy(one.parent) }),
    });
    return { ...copy(token), history: this.#history };
  }

  async #meaning(one: Token, auth: Reply['auth'], { ok, data }: Reply) {
    if (!ok) return 'gone';
    const parentEnds = data.orphan ? 0 : await this.#secondsLeft(one.parent);
    return {
      ttl: seconds(lesser(data.ttl, parentEnds)),
      reportedTtl: seconds(lesser(auth.lease_duration, parentEnds)),
      // Vault doesn't show the limits that come from a token role or a renewal, so only lifetimes compare those.
      ...(!data.role &&
        one.steps.length === 1 && { period: data.period ?? 0, explicitMax: data.explicit_max_ttl }),
      renewable: [auth.renewable, data.renewable],
      policies: data.policies ?? [],
      type: data.type,
      orphan: data.orphan,
      uses: data.num_uses,
      networks: data.bound_cidrs ?? [],
      path: data.path.replace(/\/login\/app$/, '/login'),
      meta: data.meta ?? {},
      entity: data.entity_id && this.#side.ordinal(data.entity_id),
    };
  }

  /** A token ends with the first of its ancestors, which Vault doesn't report. 0: never. */
  async #secondsLeft(one: Token | undefined): Promise<number> {
    if (one === undefined || one.token === this.#side.token) return 0;
    const { data } = await this.#lookUp(one);
    return lesser(data.ttl ?? 0, data.orphan ? 0 : await this.#secondsLeft(one.parent));
  }

  #lookUp({ token }: Pick<Token, 'token'>): Promise<Reply> {
    return this.#side.send('POST', 'auth/token/lookup', { token });
  }
}

function lesser(a: number, b: number): number {
  return Math.min(a || b, b || a);
}

function isSame(stored: unknown, sent: unknown): boolean {
  const text = [sent].join();
  return typeof stored === 'number'
    ? stored * 1000 === (durationMs(text) ?? 0)
    : [stored].join() === text;
}
