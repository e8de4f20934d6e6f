// The JSON bodies of Vault's HTTP API, with the fields that our clients read. The routes of a node write them, and the
// command line and the import read them, also from Vault and OpenBao.

type Dictionary<Value = unknown> = Readonly<Record<string, Value>>;

/** The frame around most response bodies. A refusal has only `errors`. */
export type Envelope<Data = Dictionary> = {
  readonly request_id?: string;
  readonly lease_id?: string;
  readonly lease_duration?: number;
  readonly renewable?: boolean;
  readonly data?: Data | null;
  readonly warnings?: readonly string[] | null;
  readonly auth?: Auth | null;
  readonly wrap_info?: WrapInfo | null;
  readonly errors?: readonly string[];
};

/** The result of a login: a token, or the second factors that are still missing. */
export type Auth = {
  readonly client_token: string;
  readonly accessor?: string;
  readonly policies?: readonly string[];
  readonly token_policies?: readonly string[];
  readonly identity_policies?: readonly string[];
  readonly metadata?: Dictionary<string> | null;
  readonly lease_duration?: number;
  readonly renewable?: boolean;
  readonly entity_id?: string;
  readonly token_type?: string;
  readonly orphan?: boolean;
  readonly num_uses?: number;
  readonly mfa_requirement?: MfaRequirement | null;
};

/** The second factors that a login needs. Each constraint is met by any one of its methods. */
export type MfaRequirement = {
  readonly mfa_request_id: string;
  readonly mfa_constraints: Dictionary<{ readonly any: readonly MfaMethod[] }>;
};

export type MfaMethod = {
  readonly type: string;
  readonly id: string;
  readonly name: string;
  readonly uses_passcode: boolean;
};

/** The single-use token that a client gets instead of a wrapped response. */
export type WrapInfo = {
  readonly token: string;
  readonly accessor: string;
  readonly ttl: number;
  readonly creation_time: string;
  readonly creation_path: string;
  readonly wrapped_accessor?: string;
};

export type List<Info = Dictionary> = {
  readonly keys?: readonly string[];
  readonly key_info?: Dictionary<Info>;
};

export type Mount = {
  readonly type: string;
  readonly description: string;
  readonly accessor: string;
  readonly uuid: string;
  readonly local: boolean;
  readonly seal_wrap: boolean;
  /** The flags of an imported mount that read as true, but have no effect. */
  readonly inert_flags?: readonly string[];
  readonly options: { readonly version?: string } | null;
  readonly config?: { readonly default_lease_ttl?: number };
};

/** One version of a KV secret. `data` is null if that version is deleted. */
export type KvSecret = {
  readonly data: Dictionary | null;
  readonly metadata: { readonly version: number };
};

export type KvMetadata = {
  readonly created_time: string;
  readonly updated_time: string;
  readonly max_versions: number;
  readonly cas_required: boolean;
  readonly delete_version_after: string;
  readonly custom_metadata: Dictionary<string> | null;
  readonly versions: Dictionary<{
    readonly created_time: string;
    readonly deletion_time: string;
    readonly destroyed: boolean;
  }>;
};

export type SealStatus = {
  readonly type: string;
  readonly initialized: boolean;
  readonly sealed: boolean;
  readonly t: number;
  readonly n: number;
  readonly progress: number;
  readonly nonce: string;
  readonly version: string;
  readonly build_date: string;
  readonly migration: boolean;
  readonly recovery_seal: boolean;
  readonly storage_type: string;
  readonly cluster_name?: string;
  readonly cluster_id?: string;
  /** Why an unsealed node does not serve. */
  readonly refusal?: string;
  readonly warnings?: readonly string[];
};

export type RaftConfiguration = {
  readonly config: {
    readonly index: number;
    readonly servers: readonly {
      readonly node_id: string;
      readonly address: string;
      readonly leader: boolean;
      readonly voter: boolean;
    }[];
  };
};

export type HaStatus = {
  readonly nodes: readonly {
    readonly hostname: string;
    readonly api_address: string;
    readonly cluster_address: string;
    readonly active_node: boolean;
    readonly upgrade_version?: string;
    readonly redundancy_zone?: string;
    readonly last_echo?: string | null;
    readonly version: string;
  }[];
};

/** The progress of a ceremony in which share holders create a root token or new key shares. */
export type Ceremony = {
  readonly nonce: string;
  readonly started: boolean;
  readonly progress: number;
  readonly required?: number;
  readonly complete?: boolean;
  readonly t?: number;
  readonly n?: number;
  readonly keys_base64?: readonly string[];
  readonly encoded_token?: string;
  readonly otp?: string;
  readonly otp_length?: number;
};
