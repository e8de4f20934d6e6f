import type { Exported, VaultCore } from '../../../vault/index.ts';
import type { DueNamespaces } from '../indexing/due-namespaces.ts';

/** The functions of the leader's node that exports call. */
export interface ExportControls {
  /** Whether this is a timely answer to the challenge of `recovery.begin`, by a holder of the root key. */
  isRootProof(answer: { readonly challenge: Uint8Array; readonly proof: Uint8Array }): boolean;
  /** The newest format that this cluster may store. */
  readonly dataFormat: () => number;
}

export interface ExportDeps {
  readonly core: VaultCore;
  readonly due: Pick<DueNamespaces, 'arrives' | 'ends'>;
  /** Lets secret sync look for copies soon, because it doesn't follow a namespace that was staged or leaving. */
  readonly wakeSync: () => void;
  /** How each plug-in is exported, by its type. */
  readonly exported: Readonly<Record<string, Exported>>;
  /** @throws StrongroomError `request.unknown-operation` in a vault without a node. */
  readonly controls: () => ExportControls;
}
