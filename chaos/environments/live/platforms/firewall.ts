/**
 * Network faults as nftables rules. Each action has its own table, so the machine's firewall stays as it is. The rules
 * apply only while the set `lease` has elements, which the kernel removes on time even if the guard was killed.
 */
import { parseAddress } from '../../../../src/client/address.ts';
import { shellWord } from '../../../../src/lib/index.ts';
import type { LinkShape } from '../../fault-controls.ts';
import type { Action } from './remote-action.ts';

/** One direction of the connections that a node opens to an address. */
export interface Traffic {
  readonly address: string;
  readonly direction: 'output' | 'input';
  readonly shape: LinkShape;
}

const TABLE = 'inet strongroom_chaos_$id';
const LOSS_STEPS = 100_000;
/** A limit must let a whole packet pass, however low it is. */
const BURST_BYTES = 1_500;
const RESET = 'reject with tcp reset';
const EXTEND = `echo "flush set ${TABLE} lease
add element ${TABLE} lease { ipv4 timeout $((seconds))s, ipv6 timeout $((seconds))s }"`;
const CREATE = `echo "table ${TABLE} {
  set lease { type nf_proto; flags timeout; }
  chain input { type filter hook input priority -10; meta nfproto != @lease accept; }
  chain output { type filter hook output priority -10; meta nfproto != @lease accept; }
}"`;
/** The node resolves the host, because it may get other addresses than the runner. Only those reach `nft`. */
const RULE = `rule() {
  found=$(getent ahosts -- "$3" | awk '$2 == "STREAM" { print $1 }')
  [ -n "$found" ] || { printf 'cannot resolve %s\\n' "$3" >&2; exit 1; }
  for address in $found; do
    if [ "\${address#*:}" = "$address" ]; then family=ip; else family=ip6; fi
    echo "add rule ${TABLE} $1 $family $2 $address $4"
  done
}`;

export function filterTraffic(what: string, traffic: readonly Traffic[]): Action {
  // A name may get new addresses during a fault. Only blocks follow it, because other rules would add up.
  const blocks = traffic.filter(({ shape }) => shape.blocked !== undefined);
  return tableAction(what, traffic.flatMap(rulesOf), blocks.flatMap(rulesOf));
}

/** Refuses all connections to these ports, from and to the node. */
export function closePorts(what: string, ports: readonly number[]): Action {
  const rules = ['input', 'output'].map(
    (chain) => `echo "add rule ${TABLE} ${chain} tcp dport { ${ports.join(', ')} } ${RESET}"`,
  );
  return tableAction(what, rules, []);
}

/** Returns a script in which the kernel checks the rules, but does not apply them. */
export const tryRules = (traffic: readonly Traffic[]) =>
  `command -v nft > /dev/null || { echo 'install the package nftables' >&2; exit 1; }
id=check seconds=1
${transaction([CREATE, EXTEND, ...traffic.flatMap(rulesOf)], 'nft --check')}`;

function tableAction(what: string, rules: readonly string[], again: readonly string[]): Action {
  return {
    what,
    scope: 'network',
    inject: transaction([CREATE, EXTEND, ...rules]),
    shown: [`nft add table ${TABLE}, with`, ...rules].join('\n'),
    renew: [[EXTEND], ...(again.length === 0 ? [] : [again])]
      .map((one) => transaction(one))
      .join('\n'),
    undo: `nft "add table ${TABLE}; delete table ${TABLE}"`,
  };
}

const transaction = (commands: readonly string[], nft = 'nft') =>
  `${RULE}\nrules=$(${commands.join('\n')})\necho "$rules" | ${nft} -f -`;

function rulesOf({ address, direction, shape }: Traffic): readonly string[] {
  const { host, target } = parseAddress(address);
  const port = Number(target.split(':').at(-1));
  const side = direction === 'output' ? 'd' : 's';
  return verdictsOf(shape).map(
    (verdict) =>
      `rule ${direction} ${side}addr ${shellWord(host)} 'tcp ${side}port ${port} ${verdict}'`,
  );
}

function verdictsOf({ blocked, lossRatio, bytesPerSecond }: LinkShape): readonly string[] {
  const verdicts: string[] = [];
  if (blocked !== undefined) verdicts.push(blocked === 'drop' ? 'drop' : RESET);
  if (lossRatio !== undefined && lossRatio > 0)
    verdicts.push(
      `numgen random mod ${LOSS_STEPS} <= ${Math.ceil(lossRatio * LOSS_STEPS) - 1} drop`,
    );
  if (bytesPerSecond !== undefined)
    verdicts.push(
      `limit rate over ${Math.ceil(bytesPerSecond)} bytes/second burst ${BURST_BYTES} bytes drop`,
    );
  return verdicts;
}
