import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { renderTable, safeForTerminal } from '../../output/table.ts';

const QUICK_TYPES = ['ecdsa-p256', 'ecdsa-p384', 'ed25519', 'rsa-2048'] as const;
const OTHER_TYPES = ['ecdsa-p521', 'rsa-3072', 'rsa-4096'] as const;

export const wrongPinFlag = {
  '--after-wrong-pin': 'log in although the token has counted a wrong PIN',
};

export const checkHsmCommand: CommandTable = {
  'operator check-hsm': {
    about: 'find out what works with an HSM, using temporary keys; needs no cluster',
    args: { '[name]': 'a seal slot, or hsm/NAME for an entry of hsms; default: all' },
    flags: {
      '-c, --config <file>': flag.text('configuration of a node, or a file with only hsms', {
        isRequired: true,
      }),
      '--all-key-types': 'also try P-521, RSA-3072 and RSA-4096, which can take minutes',
      ...wrongPinFlag,
    },
    isLocal: true,
    run: checkHsm,
  },
};

async function checkHsm(cli: Cli, name?: string): Promise<number> {
  const { io, options } = cli;
  const { tokensOfMachine } = await import('../ceremony/node-slots.ts');
  const configured = await tokensOfMachine(io, options.text('config') ?? '');
  const tokens = configured.slots.filter((slot) => slot.kind === 'pkcs11');
  const all = [...tokens, ...configured.hsms];
  const isWanted = (slot: { readonly name: string }) => !name || slot.name === name;
  if (!all.some(isWanted)) {
    const names = all.map((slot) => slot.name).join(', ') || 'none';
    throw usageError(`The configuration has no such HSM: it has ${names}`);
  }
  const { checkHsms } = await (await import('../../../server/index.ts')).loadHsmCheck();
  using stop = deferredStop(cli);
  const hsms = await checkHsms({
    slots: tokens.filter(isWanted),
    hsms: configured.hsms.filter(isWanted),
    keyTypes: options.flag('allKeyTypes') ? [...QUICK_TYPES, ...OTHER_TYPES] : QUICK_TYPES,
    isAfterWrongPin: options.flag('afterWrongPin'),
    signal: stop.signal,
    progress(text) {
      for (const line of text.split('\n')) io.err(`${safeForTerminal(line)}\n`);
    },
  });
  const rows = hsms.flatMap((hsm) =>
    hsm.findings.map(({ check, result, tookMs, detail }) => [
      hsm.name,
      check,
      result,
      (tookMs / 1000).toFixed(1),
      detail,
    ]),
  );
  cli.print({
    document: { hsms },
    table: () => renderTable(['HSM', 'Check', 'Result', 'Seconds', 'Detail'], rows),
  });
  if (stop.signal.aborted) return exitStatus.interrupted;
  return hsms.every(({ isUsable }) => isUsable) ? exitStatus.ok : exitStatus.failedCheck;
}

/** Until disposed, neither a second Ctrl-C nor a closed terminal ends the process, because keys would remain. */
function deferredStop({ io }: Cli): Disposable & { readonly signal: AbortSignal } {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  const stopping = new AbortController();
  const stop = () => {
    stopping.abort();
    io.err('Stopping after this step, and destroying the temporary keys\n');
  };
  for (const signal of signals) process.on(signal, stop);
  return {
    signal: AbortSignal.any([io.signal, stopping.signal]),
    [Symbol.dispose]() {
      for (const signal of signals) process.off(signal, stop);
    },
  };
}
