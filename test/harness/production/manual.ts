import { readFileSync } from 'node:fs';
import { type Sample, samplesOf } from '../manual/samples.ts';

/** The text of a page below `docs/guides/`, or of one section without its subsections: `operations/tls.md#Renewal`. */
export function passage(address: string): string {
  const [file = '', heading] = address.split('#');
  const page = readFileSync(`docs/guides/${file}`, 'utf8');
  if (heading === undefined) return page;
  const section = page.split(/^#{2,} /m).find((part) => part.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`${file} has no section "${heading}"`);
  return section;
}

export function samplesIn(address: string, language?: string): readonly Sample[] {
  const all = samplesOf(passage(address));
  const samples = all.filter((sample) => language === undefined || sample.language === language);
  if (samples.length === 0) throw new Error(`${address} has no such sample`);
  return samples;
}

export function clusterFileOfPage(): string {
  return samplesIn('operations/production.md#Describe the cluster', 'yaml')[0]?.text ?? '';
}

/**
 * Returns the first command of a passage that contains these words, whether it stands in a block or in a sentence. So a
 * test types what the manual says today, and fails if the manual no longer says it.
 */
export function commandIn(address: string, words: string): string {
  const commands = [
    ...passage(address).matchAll(/`(strongroom [^`]+)`|^(?: {4}|\$ )?(strongroom .+)$/gm),
  ];
  const found = commands
    .map(([, inSentence, inBlock]) => (inSentence ?? inBlock ?? '').replace(/ +# .*/, ''))
    .find((command) => command.includes(words));
  if (found === undefined) throw new Error(`${address} has no command with "${words}"`);
  return found;
}
