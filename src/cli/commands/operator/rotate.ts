import { hasCode, type Payload, type StrongroomError } from '../../../lib/index.ts';
import type { messages, RequestOf, ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { printOnce } from '../../output/print-once.ts';
import { renderKeyValues } from '../../output/table.ts';
import { newDestination } from '../../output/write-file.ts';
import { printed } from '../../vault-compat/flags.ts';
import { vaultForm } from '../../vault-compat/form.ts';
import { onDemand } from '../../vault-compat/on-demand.ts';
import { slotTable } from '../status.ts';
import { sharesOf } from './generate-root.ts';
import { explainBoxes, holderFlag, holdersOf, sharingOf, storedBoxes } from './holders.ts';
import { printRotations } from './rotations.ts';

const sharesFlags = {
  '--key-shares <count>': flag.count('number of key shares of a shamir slot'),
  '--key-threshold <count>': flag.count('number of shares needed to unseal'),
  ...holderFlag,
  '--out <file>': 'write the shares to a new file (mode 0600) instead',
};

/** Commands that rotate keys while the vault is running. */
export const rotateCommands: CommandTable = {
  'operator rotate': {
    about: 'rotate keys while the vault is running',
    vault: vaultForm({
      about: 'create a new encryption key for new data',
      flags: { format: printed.format },
      run: onDemand('rotateKey'),
    }),
  },
  'operator rotate keyring': {
    about: 'create a new data key, and re-encrypt existing data with it in the background',
    isDefault: true,
    operation: 'seal.rotateKeyring',
    print: printRotated,
  },
  'operator rotate root': {
    about: 'create a new root key, wrapped for every slot',
    flags: {
      '--compromise':
        "the old root key may have leaked: end all batch tokens, and drop slots that can't switch at once",
      ...holderFlag,
    },
    operation: 'seal.rotateRoot',
    request: async (cli) => ({
      compromise: cli.options.flag('compromise'),
      ...(await holdersOf(cli)),
    }),
    print: (cli, response) => {
      printRotated(cli, response);
      cli.warn(response);
      explainBoxes(cli, response.boxes);
      for (const name of response.dropped) {
        cli.io.err(
          `Slot "${name}" was dropped and can no longer unseal: add it again with "operator slot add"\n`,
        );
      }
    },
  },
  'operator rotate kek': {
    about: 'create a new wrapping key in the HSM of a slot, or new key shares',
    args: { '<slot>': "the slot's name" },
    flags: {
      ...sharesFlags,
      '--shares-from <@file...>':
        'for new shares: the current ones, one per file; prompted for by default',
    },
    run: (cli, slot: string) =>
      makeSlotKeys(
        cli,
        (sharing) => rotateKek(cli, { slot, ...sharing }),
        (response) => printRotated(cli, response),
      ),
  },
  'operator rotate ca': {
    about: 'create a new certificate authority; run it again to see the progress',
    flags: {
      '--keep-former <duration>': flag.duration(
        'time for clients and offline nodes to switch to the new CA (7d)',
      ),
      '--finish': 'all clients have the new CA: retire the old one when all nodes have switched',
    },
    operation: 'seal.rotateCa',
    request: ({ options }) => ({
      keepFormerMs: options.number('keep-former') ?? 0,
      finish: options.flag('finish'),
    }),
    print: printRotations,
  },
  'operator rotate status': {
    about: 'show the progress of rotations',
    operation: 'seal.rotations',
    print: printRotations,
  },
};

/** Commands that add and remove ways to unseal while the vault is running, which is how seals are migrated. */
export const slotCommands: CommandTable = {
  'operator slot': { about: 'add and remove seal slots (ways to unseal)' },
  'operator slot list': {
    about: 'list the seal slots',
    operation: 'seal.status',
    print: (cli, { slots }) => cli.print({ document: slots, table: () => slotTable(slots) }),
  },
  'operator slot add': {
    about: "add a seal slot; add it to each node's configuration first (SIGHUP)",
    args: { '<name>': '' },
    flags: {
      '--kind <kind>': flag.text('what protects the root key', {
        choices: ['pkcs11', 'awskms', 'gcpckms', 'azurekeyvault', 'shamir', 'dev'],
        isRequired: true,
      }),
      ...sharesFlags,
    },
    run: (cli, name: string) => {
      const kind = cli.options.text('kind') ?? '';
      return makeSlotKeys(
        cli,
        (sharing) => cli.makeKeys('seal.addSlot', { name, kind, ...sharing }),
        (response) => cli.print({ document: response, table: () => addedTable(name, response) }),
      );
    },
  },
  'operator slot boxes': {
    about: 'print a slot\'s shares, each sealed to its holder, for "ceremony open"',
    args: { '<name>': '' },
    noPolicy: 'custodians need no token',
    async run(cli, name: string) {
      const boxes = (await storedBoxes(cli)).filter(({ slot }) => slot === name);
      if (boxes.length === 0)
        throw usageError(
          `The cluster stores no boxes for slot "${name}": only shares that were created for holders have them`,
        );
      cli.print({ document: boxes, table: () => `${JSON.stringify(boxes, undefined, 2)}\n` });
    },
  },
  'operator slot remove': {
    about: 'remove a seal slot',
    args: { '<name>': '' },
    operation: 'seal.removeSlot',
    done: (name) => `Slot "${name}" removed`,
  },
  'operator slot forget-pins': {
    about: 'retry PINs that the HSM rejected, after you have corrected them',
    args: { '<name>': '' },
    operation: 'seal.forgetRejectedPins',
    request: (_, slot) => ({ slot }),
    done: (name) => `Slot "${name}" may try its PINs again`,
  },
};

type Sharing = Awaited<ReturnType<typeof sharingOf>>;

/**
 * Creates the keys of a seal slot, and shows its new key shares once.
 * @param print prints a slot that has no shares.
 */
async function makeSlotKeys<
  Answer extends {
    readonly shares: readonly string[];
    readonly boxes?: readonly messages.SealBox[];
  },
>(
  cli: Cli,
  make: (sharing: Sharing) => Promise<Answer>,
  print: (response: Answer) => void,
): Promise<void> {
  const { options } = cli;
  const out = options.text('out');
  if (out !== undefined) newDestination(out);
  const response = await make(await sharingOf(cli));
  const isSaved = out !== undefined && options.has('holder');
  if (response.shares.length > 0 || isSaved) await printOnce(cli, response, out);
  else print(response);
  explainBoxes(cli, response.boxes);
}

async function rotateKek(cli: Cli, request: Sharing & { readonly slot: string }) {
  try {
    return await cli.makeKeys('seal.rotateKek', request);
  } catch (error) {
    // A rekey would show the shares in clear.
    if (hasCode(error, 'seal.shares-needed') && request.holders === undefined)
      return await collectShares(cli, request, error);
    throw error;
  }
}

/**
 * Asks the holders for their shares at this terminal or from files, because new shares invalidate all old ones.
 * @param refusal the failure if nobody can be asked.
 */
async function collectShares(
  cli: Cli,
  request: RequestOf<'seal.startRekey'>,
  refusal: StrongroomError,
) {
  const { io, options } = cli;
  const byFiles = options.list('shares-from').length > 0;
  const { nonce, sharesNeeded } = await cli.call('seal.startRekey', request);
  let isComplete = false;
  try {
    if (!byFiles) {
      io.err(`${sharesNeeded} share holders must enter their shares here, one after another.\n`);
    }
    for await (const share of sharesOf(cli)) {
      const response = await cli
        .makeKeys('seal.rekey', { share, nonce })
        .catch((error: unknown) => {
          const isTypo = hasCode(
            error,
            'seal.share-invalid',
            'seal.share-foreign',
            'seal.share-wrong',
          );
          if (byFiles || !isTypo) throw error;
          io.err(`${error.message}. The other shares still count, so continue.\n`);
          return undefined;
        });
      if (response?.complete !== true) continue;
      isComplete = true;
      return { slot: request.slot, shares: response.newShares };
    }
    throw refusal;
  } finally {
    if (!isComplete) await cli.call('seal.cancelRekey', { nonce });
  }
}

/** Prints the result of a key rotation, without the fields that only other kinds of rotation fill. */
function printRotated(cli: Cli, response: Payload): void {
  const { warnings, ...fields } = response;
  const { boxes: _, ...shown } = fields;
  const hasWarnings = Array.isArray(warnings) && warnings.length > 0;
  const filled = Object.entries(shown).filter(([, value]) =>
    Array.isArray(value) ? value.length > 0 : value !== '' && value !== undefined,
  );
  cli.printResponse(hasWarnings ? response : fields, Object.fromEntries(filled));
}

function addedTable(name: string, { slot }: ResponseOf<'seal.addSlot'>): string {
  return slot === undefined ? renderKeyValues({ slot: name }) : slotTable([slot]);
}
