import type { Payload } from '../../../lib/index.ts';

/** How the console presents the write of a setting, or an action. It changes nothing about the operation itself. */
export interface Form {
  /** The name of one setting, or the text of an action's button. */
  readonly title?: string;
  /** For a setting outside mounts: the heading under which it is listed. */
  readonly section?: 'Access' | 'Single sign-on for applications' | 'Tenants' | 'Integrations';
  /** The fields that most people set, in their order; by default the first few. */
  readonly common?: readonly (string | CommonField)[];
  /** For a setting with a `type`: the forms from which people choose. A field for some types lists them before a colon in its `about`. */
  readonly presets?: readonly Preset[];
  /** Values that a new form proposes, and sends unless they are changed. */
  readonly proposed?: Payload;
  /** Fields whose default follows from others. A new form leaves them open, and one that has its default keeps following it. */
  readonly derived?: readonly string[];
  /** For an action: a consequence that its summary does not name. */
  readonly warning?: string;
  /** For an action: the write of the setting on whose page it is offered. Without it, that of the mount. */
  readonly of?: string;
  /** For the write of a key, which is no setting: it gets the same pages, without editing and history. */
  readonly isKey?: true;
  /** Operations without a form whose paths name the setting. People who may only run those still find it. */
  readonly usedBy?: readonly string[];
  /** The operation that tries the same fields without saving them. */
  readonly testedBy?: string;
}

interface Preset {
  readonly id: string;
  readonly title: string;
  readonly about: string;
  readonly values: Payload & { readonly type: string };
  readonly common: readonly CommonField[];
}

export interface CommonField {
  readonly name: string;
  readonly label?: string;
  /** Replaces the field's `about`. */
  readonly hint?: string;
  /** The labels of the usual values. Unlike `choices`, they refuse no other. */
  readonly options?: Readonly<Record<string, string>>;
  /** Values to start from, by their labels. */
  readonly examples?: Payload;
  /** The write of the settings that are suggested, if the field is not in `refersTo`. */
  readonly suggests?: string;
  /** The field is common only while another has one of these values. */
  readonly when?: Readonly<Record<string, readonly string[]>>;
}
