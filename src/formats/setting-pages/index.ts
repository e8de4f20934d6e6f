/** What a node sends to the console's page of settings. An address is a path of the API, with "/" at the end for a list. */

export type Values = Readonly<Record<string, unknown>>;

export interface FormField {
  readonly name: string;
  readonly label: string;
  readonly hint: string;
  /** How one value is entered. A `group` has `fields`. */
  readonly input:
    | 'text'
    | 'lines'
    | 'number'
    | 'duration'
    | 'time'
    | 'size'
    | 'flag'
    | 'map'
    | 'group';
  readonly isList: boolean;
  readonly fields?: readonly FormField[] | undefined;
  readonly isCommon: boolean;
  /** It is common only while another field has one of these values. */
  readonly when?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly isSecret: boolean;
  /** It is a part of the path. */
  readonly isName?: boolean;
  /** It can only be set at creation. */
  readonly isPermanent?: boolean;
  /** 0 differs from an empty field. */
  readonly hasZero: boolean;
  /** Its name in `config.history`. */
  readonly historyName?: string;
  /** The labels of the usual values. */
  readonly options?: Readonly<Record<string, string>> | undefined;
  /** Values to start from, by their labels. */
  readonly examples?: Values | undefined;
  /** The address of the list whose settings it names. */
  readonly refersTo?: string | undefined;
}

export interface SettingLink {
  readonly address: string;
  readonly title: string;
  readonly about?: string | undefined;
  /** The heading above the link. */
  readonly section?: string | undefined;
  /** The value by which other settings refer to it, if that is not its title. */
  readonly id?: string | undefined;
  /** The type of a mount. */
  readonly type?: string;
}

export interface SettingAction {
  readonly operation: string;
  readonly title: string;
  readonly about: string;
  readonly fields: readonly FormField[];
  readonly values: Values;
}

export interface SettingRequest {
  readonly operation: string;
  readonly message: Values;
}

interface Page {
  /** The name of the kind's write. */
  readonly kind: string;
  readonly address: string;
  readonly title: string;
  /** What one such setting is called inside a sentence. */
  readonly noun: string;
  readonly above: readonly SettingLink[];
  readonly fields: readonly FormField[];
  /** Those of a new setting, or the current ones. */
  readonly values: Values;
  readonly mayWrite: boolean;
}

export interface SettingList extends Page {
  readonly rows: readonly SettingLink[];
  /** False if the caller may not list them, or if there are too many. */
  readonly isComplete: boolean;
  /** The forms from which the user chooses first, such as the types of engines. */
  readonly presets: readonly (Readonly<Record<'id' | 'type' | 'title' | 'about', string>> & {
    readonly values: Values;
  })[];
}

export interface SettingPage extends Page {
  /** `unknown`: the caller may not read it, or only with approval. */
  readonly state: 'present' | 'absent' | 'unknown';
  /** The fields of its path, and the type of a mount. */
  readonly naming: Values;
  /** The fields that differ from their defaults. */
  readonly stated: readonly string[];
  /** Changes whenever the setting does. */
  readonly seen: string;
  readonly hasHistory: boolean;
  readonly mayRestore: boolean;
  /** It is the only one of its kind, and has no name. */
  readonly isSingle: boolean;
  /** What the vault adds to the values, such as an id. */
  readonly facts: readonly FormField[];
  readonly below: readonly SettingLink[];
  readonly actions: readonly SettingAction[];
  readonly approvedRead?: SettingRequest | undefined;
  readonly delete?: (SettingRequest & { readonly about: string }) | undefined;
  readonly undelete?: SettingRequest | undefined;
}

/** The request for what a form has. The page sends it like any other. */
export interface SettingDraft extends SettingRequest {
  /** The address of the result. It ends with "/" if the response has the `id` that follows. */
  readonly address: string;
  /** Checks the values with their server before they are saved. */
  readonly test?: SettingRequest | undefined;
  /** What people want to see of the response. */
  readonly results: readonly FormField[];
  /** The same request for other tools, without its secrets. */
  readonly api: {
    readonly method: 'GET' | 'POST' | 'PATCH';
    readonly path: string;
    readonly body: Values;
  };
  readonly yaml?: string | undefined;
}
