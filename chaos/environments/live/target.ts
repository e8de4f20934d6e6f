import type { LocalCluster } from '../../../src/cli/local-cluster/index.ts';
import type { Assertion } from '../../scenario/assertion.ts';
import type { FilePosition, PlannedNode } from '../../scenario/scenario.ts';
import type { HookName } from './hook-kinds.ts';

/** A node of a running cluster, as its operator describes it. */
export interface TargetNode extends PlannedNode {
  /** Host name or address for the operator's commands. The default is the node's name. */
  readonly host: string;
  /** Additional name that scenarios use, such as "voter-2". */
  readonly as: string | undefined;
}

/** A fault that the operator allows, with its limits. */
export interface Allowance {
  readonly position: FilePosition;
  readonly fault: string;
  /** The nodes that the fault may affect; undefined: all. */
  readonly nodes: readonly string[] | undefined;
  readonly regions: readonly string[] | undefined;
  /** Maximum number of affected nodes at the same time. */
  readonly atOnce: number | undefined;
  readonly longestMs: number | undefined;
}

/** The operator's commands for one kind of fault. They are argument lists and never go through a shell. */
export interface Hook {
  readonly inject: readonly string[];
  readonly heal: readonly string[];
  readonly timeoutMs: number;
}

export interface SystemdSettings {
  /** The user for SSH. By default, its configuration decides. */
  readonly user: string | undefined;
  readonly dataDir: string;
}

export interface KubernetesSettings {
  readonly context?: string | undefined;
  readonly namespace: string;
  /** The image of the ephemeral containers. The default is the pod's own. */
  readonly image?: string | undefined;
}

/** A validated target file: a running cluster and the faults that are allowed on it. */
export interface Target {
  readonly file: string;
  /** The target's name, which the operator must type before a run. */
  readonly name: string;
  readonly clusterId: string;
  readonly addresses: readonly string[];
  readonly caFile: string | undefined;
  readonly insecurePlaintext: boolean;
  /** The file with the token, which is read each time it is needed and never written anywhere. */
  readonly tokenFile: string;
  readonly nodes: readonly TargetNode[];
  readonly allowed: readonly Allowance[];
  readonly mayHarmMajority: boolean;
  /** Allows nodes with different builds, as during an upgrade. */
  readonly mayMixBuilds: boolean;
  readonly hooks: ReadonlyMap<HookName, Hook>;
  readonly systemd: SystemdSettings | undefined;
  readonly kubernetes: KubernetesSettings | undefined;
  /** Where the nodes reach their HSM or key service, as `host:port`. */
  readonly hsmAddresses: readonly string[];
  /** How long after its last contact with the runner a node undoes a built-in fault. */
  readonly undoAfterMs: number;
  /** Abort conditions for every run, besides those of its scenario. */
  readonly stopIf: readonly Assertion[];
  /** A cluster of `strongroom up` on this machine, whose processes receive signals. */
  readonly local: LocalCluster | undefined;
  /** If this file exists, the current run ends at once and no other run can start. */
  readonly stopFile: string | undefined;
}
