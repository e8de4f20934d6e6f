import { isDeepStrictEqual } from 'node:util';
import { invariant, type Payload, rethrowUnless } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import { changesText } from '../commands/config-history.ts';
import { checkTies, departedMembers, identityAt, retie, UUID } from './identities.ts';
import { itemOf, type WaitingItem } from './paths.ts';
import { failure, take, type Undoing, unless } from './report.ts';
import { ALREADY_BACK, CREATED, changedLater, MAY_BE_UNDO, type Outcome } from './selection.ts';

type Version = messages.SettingVersion;
type Step = { readonly change: Version; run(): Promise<Outcome | undefined> };

const CREATED_AGAIN = 'create it again, with new ids and passwords if the vault generates them';

/** Undoes the changes of one namespace's settings. */
export class SettingsUndo {
  readonly #c: Undoing;
  readonly #histories: ReadonlyMap<string, readonly Version[]>;
  readonly #items: readonly WaitingItem[] | undefined;
  readonly #newIds = new Map<string, string>();
  readonly #renewed = (text: string) => text.replace(UUID, (id) => this.#newIds.get(id) ?? id);
  /** The rollbacks, which run when all that they may refer to is back. */
  readonly #rollbacks: Step[] = [];
  readonly #returned: Version[] = [];

  /** @param items undefined if the caller may not list them. */
  constructor(
    c: Undoing,
    histories: ReadonlyMap<string, readonly Version[]>,
    items: readonly WaitingItem[] | undefined,
  ) {
    this.#c = c;
    this.#histories = histories;
    this.#items = items;
  }

  async run(): Promise<void> {
    await this.#runAll([...this.#histories.values()].flatMap((one) => this.#stepOf(one) ?? []));
    await this.#runAll(this.#rollbacks);
    await retie(this.#c, this.#returned, this.#renewed);
  }

  /** Runs the latest change first. A step may need a later one, so failures are retried while others succeed. */
  async #runAll(steps: readonly Step[]): Promise<void> {
    const { cli, report } = this.#c;
    const failed = new Map<Step, Outcome>();
    const order = ({ change: a }: Step, { change: b }: Step) =>
      Number(!a.ties) - Number(!b.ties) || b.writtenAtMs - a.writtenAtMs;
    for (const step of steps.toSorted(order)) {
      const outcome = await step.run().catch(failure);
      if (outcome?.[0] === 'failed') failed.set(step, outcome);
      else if (outcome) report.add(cli, step.change.path, outcome, step.change);
    }
    if (failed.size < steps.length) return await this.#runAll([...failed.keys()]);
    for (const [{ change }, outcome] of failed) report.add(cli, change.path, outcome, change);
  }

  #stepOf(versions: readonly Version[]): Step | undefined {
    const found = this.#c.selection.split(versions);
    if (found === undefined) return undefined;
    const { target, last, later, undone, remark } = found;
    const { cli, report } = this.#c;
    const since =
      target && target.action !== 'deleted' ? versions.slice(versions.indexOf(target) + 1) : [];
    const credentials = new Set(
      since.flatMap((one) => (later.includes(one) ? [] : one.credentials)),
    );
    const advice = `a history holds no credentials, so set these again: ${[...credentials].join(', ')}`;
    if (credentials.size > 0) report.add(cli, last.path, ['left', advice], last);
    const rollBack = (to: Version, cas: number) =>
      void this.#rollbacks.push({ change: last, run: () => this.#rollBack(to, cas, remark) });
    const run = async (): Promise<Outcome | undefined> => {
      if (target === undefined && versions[0]?.action !== 'created')
        return ['left', 'the history has no earlier version'];
      if (target === undefined || target.action === 'deleted') return CREATED;
      const current = later.at(-1) ?? last;
      if (current.action === 'deleted' && this.#hasWaited(current)) return undefined;
      if (current.action === 'deleted')
        return later.length > 0
          ? changedLater(current)
          : await this.#bringBack(target, last, () => rollBack(target, last.version + 1));
      if (await this.#isCurrent(target)) {
        const deletion = since.find((one) => one.ties);
        await this.#learnId(deletion);
        if (deletion)
          this.#rollbacks.push({
            change: last,
            run: () => checkTies(cli, deletion, this.#renewed),
          });
        return deletion || credentials.size > 0 || this.#hasWaited(last) ? undefined : ALREADY_BACK;
      }
      // An undelete is no change by others, because it only brings back what was deleted.
      const isUndelete =
        later.length === 1 &&
        last.action === 'deleted' &&
        (await this.#isCurrent({ ...last, version: last.version - 1 }));
      if (later.length > 0 && !isUndelete) return changedLater(current);
      for (const earlier of isUndelete ? [] : undone)
        if (earlier.action !== 'deleted' && (await this.#isCurrent(earlier))) return MAY_BE_UNDO;
      return rollBack(target, current.version);
    };
    return { change: last, run };
  }

  /** Whether it is a mount, namespace or key that waited, and so has its own line in the report. */
  #hasWaited({ path }: Version): boolean {
    return (
      this.#items?.some((item) => item.type !== 'setting' && item.policyPath === path) === true
    );
  }

  async #bringBack(
    target: Version,
    deletion: Version,
    rollBack: () => void,
  ): Promise<Outcome | undefined> {
    const { cli } = this.#c;
    const { path, ties } = deletion;
    // Its ordinary write would create an empty mount or another key.
    if (!['setting', 'policy'].includes(itemOf(path).kind))
      return this.#items && ['lost', 'it is not among the deleted items'];
    if (ties && (await identityAt(cli, path, ties.id))) return ['left', 'it was only renamed'];
    const waiting = this.#items
      ?.filter((one) => one.policyPath === path && one.deletedAtMs >= target.writtenAtMs)
      .at(-1);
    const outcome = waiting
      ? await take(cli, `undelete it, with the values of version ${target.version}`, async () => {
          // A parent may return later, and nobody may log in before that.
          const request = { item: waiting.id, withoutTies: true };
          const { warnings } = await cli.call('deleted.undelete', request);
          rollBack();
          // The later steps repair the rest of what a group's undelete warns about.
          return { warnings: warnings.filter((one) => !ties || one.includes('new id')) };
        })
      : await this.#create(target, deletion);
    if (outcome[0] === 'undone') await this.#learnId(deletion);
    if (outcome[0] !== 'lost') this.#returned.push(deletion);
    return outcome;
  }

  async #create(target: Version, { path, writtenAtMs }: Version): Promise<Outcome> {
    const plan = await this.#plan(target).catch((error: unknown) => {
      rethrowUnless(error, ['request.invalid']);
      return error.message;
    });
    if (typeof plan === 'string') return ['lost', plan];
    // A setting whose path has a generated id returns at another path.
    const id = /^identity\/(?:\w+-alias|mfa\/method)\/.*?([\da-f-]{36})$/.exec(path)?.[1];
    for (const [at, [first]] of id ? this.#histories : []) {
      if (
        !id ||
        !first ||
        at === path ||
        first.writtenAtMs < writtenAtMs ||
        !isDeepStrictEqual(first.changes, plan.changes)
      )
        continue;
      this.#newIds.set(id, at.slice(-id.length));
      return ['unchanged', `it was created again as ${at}`];
    }
    return await take(this.#c.cli, `${CREATED_AGAIN}\n${plan.preview}`, async () => {
      const response = await plan.write(0);
      if (id) this.#newIds.set(id, String(response['id']));
      return response;
    });
  }

  async #rollBack(target: Version, cas: number, remark: string): Promise<Outcome | undefined> {
    invariant(cas > target.version, 'An undo replaces a later version', { cas });
    const { changes, preview, write } = await this.#plan(target);
    if (changes.length === 0) return undefined;
    const way = `roll back to version ${target.version}${remark}\n${preview}`;
    const outcome = await take(this.#c.cli, way, () => write(cas));
    if (outcome[0] !== 'undone') return outcome;
    // Some fields can only be set once, and their writes ignore other values.
    const missed = (await unless(this.#plan(target), 'config.not-found'))?.changes ?? [];
    return missed.length === 0
      ? outcome
      : ['left', `${outcome[1]}\nThese did not go back:\n${changesText(missed)}`];
  }

  /** Plans the write of a version, with the new ids of what has returned. */
  async #plan({ path, version }: Version) {
    const { cli } = this.#c;
    // An undo restores the ties of an entity or group itself, and its preview names a rotation.
    const plan = await cli.call('config.planRollback', { path, version, force: true });
    const ids = (text: string) => [text.replace(UUID, ''), text.match(UUID)?.sort()];
    const changes = plan.changes
      .map((change) => ({ ...change, after: this.#renewed(change.after) }))
      .filter(({ field, before, after }) =>
        field.endsWith('_ids') ? !isDeepStrictEqual(ids(before), ids(after)) : before !== after,
      );
    const write = async (replaced: number): Promise<Payload> => {
      // For a version without an author, check-and-set takes another value than its number.
      const now = await cli.call('config.history', { path });
      const cas = now.versions.at(-1)?.version === replaced ? now.version : replaced;
      const departed = await departedMembers(cli, changes);
      const request: Payload = JSON.parse(this.#renewed(plan.request), (_, value: unknown) =>
        Array.isArray(value) ? value.filter((one) => !departed.includes(one)) : value,
      );
      const response = await cli.call<string>(plan.operation, { ...request, cas });
      const warnings = departed.map((id) => `The member ${id} is deleted, merged or disabled`);
      return warnings.length === 0 ? response : { warnings };
    };
    const preview = changesText(changes) + plan.warnings.join('\n');
    return { changes, preview, write };
  }

  async #isCurrent(version: Version): Promise<boolean> {
    return (await unless(this.#plan(version), 'request.invalid'))?.changes.length === 0;
  }

  async #learnId(deletion: Version | undefined): Promise<void> {
    const now = deletion?.ties && (await identityAt(this.#c.cli, deletion.path));
    if (deletion?.ties && now) this.#newIds.set(deletion.ties.id, now.id);
  }
}
