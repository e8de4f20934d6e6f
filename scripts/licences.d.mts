/** Something of others that a build contains. */
export interface Component {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly license?: string;
  readonly purl: string;
  readonly texts: readonly string[];
}

export function licences(root: string, inputs: readonly string[]): string;
export function textOf(components: readonly Component[]): string;
export function sbomEntry(component: Component): object;
