import { SingleRecord } from '../../../vault/records/index.ts';

/** The namespaces whose stored values are recognised, by id, with the key for their scanners. */
export type RecognisedNamespaces = Readonly<
  Record<string, { readonly key: string; readonly madeAtMs: number }>
>;

export const recognisedSetting = new SingleRecord<RecognisedNamespaces>('recognised-namespaces');
