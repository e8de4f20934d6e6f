import type { CommandTable } from '../../command-table.ts';
import { flag } from '../../input/flag.ts';

// The code for ceremonies is loaded on demand, because only a ceremony needs a node's configuration, HSMs and a client.
const load = () => import('./hold.ts');
const loadPapers = () => import('./papers.ts');
const loadAttestations = () => import('./attestations.ts');
const loadVerify = () => import('./verify.ts');
const loadSign = () => import('./sign.ts');

const scriptArg = { '<script>': 'a file, or a kind such as found-cluster' };
const transcriptArg = { '<file>': 'the transcript' };
const pageFlags = { '--out <file>': flag.text('where the page is written', { isRequired: true }) };
const answersFlag = {
  '--answers <file>': 'read people, identities and passphrases from a file instead of prompting',
};
const passphraseFlag = {
  '--passphrase-from <@file>': 'read the passphrase from "-" or @FILE instead of prompting',
};
const nodeFlags = {
  '-c, --config <file>': flag.text(
    'configuration of a node whose HSM is reachable from this machine; for an offline CA, only "hsms"',
    {
      isRequired: true,
    },
  ),
  ...answersFlag,
} as const;

/** `strongroom ceremony`: creates keys in front of witnesses, with a transcript that others can check. */
export const ceremonyCommands: CommandTable = {
  ceremony: {
    about: 'create and change the root key in front of witnesses',
    noPolicy:
      'its script decides what is needed; see the policies of "operator slot", "operator rotate" and "operator seal"',
  },
  'ceremony identity': {
    about: "create a person's signing key, on their own machine",
    args: { '<name>': 'name of the person' },
    flags: {
      '--out <file>': flag.text('a new file, protected by a passphrase', { isRequired: true }),
      ...passphraseFlag,
    },
    run: async (cli, name: string) => (await loadPapers()).identity(cli, name),
  },
  'ceremony card': {
    about: 'print the public part of an identity; a file of such cards is a roster',
    args: { '<identity>': 'the file that "identity" created' },
    run: async (cli, file: string) => (await loadPapers()).card(cli, file),
  },
  'ceremony script': {
    about: 'print a script to read, adapt and keep; without a kind, list them',
    args: { '[kind]': 'such as found-cluster' },
    flags: {
      '--dual-control': 'let found-cluster turn dual control on',
      '--cluster-file <file>': 'let found-cluster apply its settings, and admit its members',
      '--slot <name>': 'put this slot into a script that is about one slot',
    },
    run: async (cli, kind) => (await loadPapers()).script(cli, kind),
  },
  'ceremony verify': {
    about: "check a transcript, without a cluster; exit status 3 if it isn't valid",
    args: { '<files...>': 'transcripts, or the folders of their ceremonies' },
    flags: {
      '--roster <file>': 'cards of the people you know',
      '--script <file>': 'the script that was agreed on',
      '--attestation-root <file>': "certificates of the HSM's vendor",
      '--certificate <file>': 'also check that a CA certificate has the key of this ceremony',
      '--rehearsal': 'expect the transcript of a rehearsal',
      '--live': 'also check the running cluster; name all ceremonies to check every slot',
    },
    run: async (cli, ...files: string[]) => (await loadVerify()).verify(cli, files),
  },
  'ceremony page': {
    about: 'create a page to print and archive',
    args: transcriptArg,
    flags: pageFlags,
    run: async (cli, file: string) => (await loadPapers()).page(cli, file),
  },
  'ceremony checklist': {
    about: 'create the pages of a script, with boxes for the witness to tick',
    args: scriptArg,
    flags: pageFlags,
    run: async (cli, script: string) => (await loadPapers()).checklist(cli, script),
  },
  'ceremony receipts': {
    about: 'create a page for each custodian, on which they accept their share and duties',
    args: transcriptArg,
    flags: pageFlags,
    run: async (cli, file: string) => (await loadPapers()).receipts(cli, file),
  },
  'ceremony attestation': {
    about: "extract the attestation of an HSM, for the vendor's own tool",
    args: transcriptArg,
    flags: {
      '--slot <name>': flag.text('the slot whose key was attested', { isRequired: true }),
      '--out <file>': flag.text('output file, exactly as the HSM produced it', {
        isRequired: true,
      }),
    },
    run: async (cli, file: string) => (await loadAttestations()).takeOut(cli, file),
  },
  'ceremony sign': {
    about: 'sign a request from a remote ceremony, on your own machine',
    args: { '[question]': `the request's file or folder, or "-"; by default you type it` },
    flags: {
      '--identity <file>': flag.text('file of your identity; it stays on this machine', {
        isRequired: true,
      }),
      ...passphraseFlag,
      '--out <file>': 'output file; default: next to the request',
    },
    run: async (cli, question) => (await loadSign()).sign(cli, question),
  },
  'ceremony open': {
    about: 'decrypt what a ceremony encrypted for you: your key share, or the initial token',
    args: { '<folder>': 'folder of the ceremony, or its boxes.json' },
    flags: {
      '--identity <file>': flag.text('file of your identity', { isRequired: true }),
      ...passphraseFlag,
      '--out <file>': 'write it to a new file (mode 0600) instead',
    },
    run: async (cli, folder: string) => (await loadPapers()).open(cli, folder),
  },
  'ceremony rehearse': {
    about: 'try a script on a temporary cluster and HSM',
    args: scriptArg,
    flags: {
      '--folder <folder>': 'folder for the transcript (rehearsal, rehearsal-2 ...)',
      ...answersFlag,
    },
    run: async (cli, script: string) => (await load()).rehearse(cli, script),
  },
  'ceremony run': {
    about: 'guide people through a script; you can stop and resume at any step',
    args: scriptArg,
    flags: {
      '--folder <folder>': 'folder for the transcript (ceremony, ceremony-2 ...)',
      '--rehearsal <folder>': 'folder of the rehearsal, if it is not the default',
      ...nodeFlags,
    },
    run: async (cli, script: string) => (await load()).run(cli, script),
  },
  'ceremony resume': {
    about: 'continue after the last completed step',
    args: { '<folder>': 'folder of the transcript' },
    flags: nodeFlags,
    run: async (cli, folder: string) => (await load()).resume(cli, folder),
  },
  'ceremony abandon': {
    about: 'close a stopped ceremony without its remaining steps',
    args: { '<folder>': 'folder of the transcript', '<reason>': 'why; the participants sign it' },
    flags: {
      '--force': 'also if the seal has changed since an unfinished step was approved',
      ...answersFlag,
    },
    run: async (cli, folder: string, reason: string) => (await load()).abandon(cli, folder, reason),
  },
};
