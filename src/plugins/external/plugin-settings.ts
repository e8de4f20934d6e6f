/** The section `plugins` of a node's configuration. */
export interface PluginSettings {
  readonly folder?: string | undefined;
  readonly sandbox: 'auto' | 'required' | 'off';
  readonly readable: readonly string[];
  readonly allowEnv: readonly string[];
  readonly inNamespaces: boolean;
  readonly log: boolean;
  readonly timeoutMs: number;
  readonly processesMax: number;
}

export const NO_PLUGINS: PluginSettings = {
  sandbox: 'required',
  readable: [],
  allowEnv: [],
  inNamespaces: false,
  log: false,
  timeoutMs: 0,
  processesMax: 0,
};
