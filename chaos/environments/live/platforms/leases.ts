/**
 * Every action on a node has a lease, which the runner renews. A guard process on the node starts before the action,
 * and undoes it when the lease expires. So a fault ends if the runner dies, hangs or loses its network. Deadlines count
 * the node's uptime, so a wrong clock does not move them.
 */
import { randomBytes } from 'node:crypto';
import { shellWord, sleep } from '../../../../src/lib/index.ts';
import type { HealPlan } from '../../../heal/heal-plan.ts';
import { machineClock } from '../../machine-clock.ts';
import { allOf } from '../hook-switch.ts';
import type { Action, RemoteShell, Scope } from './remote-action.ts';
import { runScript, TOOL_MS, wholeScript } from './run-tool.ts';

const RENEWALS_PER_LEASE = 4;
const ID_BYTES = 6;
const EXPIRED = 'lease expired';

interface Shells {
  shell(node: string, scope: Scope): RemoteShell;
}

interface Lease {
  readonly id: string;
  readonly layer: string;
  readonly node: string;
  readonly action: Action;
  readonly shell: RemoteShell;
  readonly released: AbortController;
  /** Resolves when no script of this lease runs any more, with whether the action had begun. */
  renewals: Promise<boolean>;
}

export class Leases {
  readonly #platform: Shells;
  readonly #healPlan: HealPlan;
  readonly #seconds: number;
  readonly #held = new Set<Lease>();

  constructor(platform: Shells, healPlan: HealPlan, undoAfterMs: number) {
    this.#platform = platform;
    this.#healPlan = healPlan;
    this.#seconds = Math.ceil(undoAfterMs / 1_000);
  }

  /** Begins an action, which lasts until its layer is released. Its scripts get `$id` and `$seconds` of the lease. */
  async hold(layer: string, node: string, action: Action): Promise<void> {
    const id = randomBytes(ID_BYTES).toString('hex');
    const shell = this.#platform.shell(node, action.scope);
    const released = new AbortController();
    const lease: Lease = {
      id,
      layer,
      node,
      action,
      shell,
      released,
      renewals: Promise.resolve(false),
    };
    this.#healPlan.add({
      id,
      what: `undo "${action.what}" on ${node}`,
      kind: 'hook',
      command: shell.command,
      input: wholeScript(this.#undoScript(lease)),
      timeoutMs: TOOL_MS,
      ...(shell.gone === undefined ? {} : { unless: shell.gone }),
    });
    this.#held.add(lease);
    const beginning = this.#begin(lease);
    // Renewals start at once, because stopping a node may take longer than a lease.
    const renewing = this.#renew(lease);
    beginning.catch(() => released.abort());
    lease.renewals = Promise.allSettled([beginning, renewing]).then(
      ([{ status }]) => status === 'fulfilled',
    );
    await beginning;
  }

  /** Begins the actions on a node's processes again, because their guards have ended with its container. */
  restore(node: string): Promise<void> {
    const lost = [...this.#held].filter(
      (one) => one.node === node && one.action.scope === 'process' && !one.released.signal.aborted,
    );
    return allOf(lost.map((lease) => () => this.#begin(lease)));
  }

  /**
   * Undoes the actions of a layer, or all actions. One that fails stays in the heal plan, and its lease expires.
   * @throws Error also if a lease had expired, because the fault was then shorter than the report would say.
   */
  release(layer?: string): Promise<void> {
    const leases = [...this.#held].filter((one) => layer === undefined || one.layer === layer);
    return allOf(leases.map((lease) => () => this.#release(lease)));
  }

  async #begin(lease: Lease): Promise<void> {
    const { shell, action } = lease;
    const script = [
      this.#preamble(lease),
      `mkdir -p ${shellWord(shell.folder)}`,
      'extend',
      `printf '%s\\n' ${shellWord(this.#guardScript(lease))} > "$guard"`,
      shell.detach,
      action.inject,
    ];
    await runScript(shell, script.join('\n'));
  }

  async #renew(lease: Lease): Promise<void> {
    const { signal } = lease.released;
    const script = [this.#preamble(lease), 'test -e "$lease"', 'extend', lease.action.renew ?? ''];
    const everyMs = (this.#seconds * 1_000) / RENEWALS_PER_LEASE;
    for (;;) {
      await sleep(machineClock, everyMs, signal);
      if (signal.aborted) return;
      // The next renewal may still be in time. If not, the release reports it.
      await runScript(lease.shell, script.join('\n'), everyMs).catch(() => undefined);
    }
  }

  async #release(lease: Lease): Promise<void> {
    const { shell, action, node } = lease;
    lease.released.abort();
    const hadBegun = await lease.renewals;
    const output = await runScript(shell, this.#undoScript(lease)).catch((error: unknown) => {
      if (shell.gone === undefined || !new RegExp(shell.gone).test(String(error))) throw error;
      // Other faults end the node's own container on purpose.
      return action.scope === 'process' ? '' : EXPIRED;
    });
    this.#held.delete(lease);
    this.#healPlan.remove(lease.id);
    if (hadBegun && output.includes(EXPIRED))
      throw new Error(
        `${node} has undone "${action.what}" early, because it lost contact with the runner`,
      );
  }

  #preamble({ id, shell }: Lease): string {
    return `umask 077; id=${id} seconds=${this.#seconds}
lease=${shellWord(shell.folder)}/$id.lease guard=${shellWord(shell.folder)}/$id.sh
clock() { IFS=. read -r now _ < /proc/uptime; }
extend() { clock; echo $((now + seconds)) > "$lease.$$"; mv "$lease.$$" "$lease"; }`;
  }

  /** After a release, the guard undoes only what it may have repeated since, because the next fault may have begun. */
  #guardScript(lease: Lease): string {
    const { repeat, undo } = lease.action;
    return `${this.#preamble(lease)}
while read -r end < "$lease" && clock && [ "$now" -lt "$end" ]; do
  ${repeat === undefined ? 'sleep 1' : `${repeat}; sleep 0.05`}
done 2> /dev/null
mv "$lease" "$lease.due" 2> /dev/null || { ${repeat === undefined ? ':' : undo}; }
while [ -e "$lease.due" ]; do
  if { ${undo}; }; then rm -f "$lease.due"; else sleep 5; fi
done
rm -f "$guard"`;
  }

  #undoScript(lease: Lease): string {
    return `${this.#preamble(lease)}\n${lease.action.undo}\nrm -f "$lease.due"; rm "$lease" 2> /dev/null || echo ${EXPIRED}`;
  }
}
