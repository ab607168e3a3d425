// The daemon's answers, as far as the page reads them: /api/v1/openapi.json has all.

export type Overview = {
  at: string;
  name: string;
  version: string;
  pid: number;
  generation: number;
  started_at: string;
  config_file: string | null;
  directors: Director[];
  warnings: string[];
  problem_groups?: ProblemGroup[];
  more_warnings?: boolean;
  changes?: number;
  plane: Plane;
  services: Service[];
  /** Earlier daemons have neither. */
  edition?: number | null;
  since?: number | null;
  site?: Site | null;
  /** Whether changes are replicated to the other directors. */
  shares_changes?: boolean;
};

export type Severity = "critical" | "warning" | "notice";

export type Subject = { kind: string; id: string; name: string | null };

export type Problem = {
  code: string;
  severity: Severity;
  subject: Subject;
  since: string | null;
  summary: string;
  remedy: string;
};

/** The first of `count` problems with the same code and severity. */
export type ProblemGroup = { problem: Problem; count: number };

export type Site = {
  name: string;
  state: string;
  addresses: { address: string; healthy: boolean; reason: string | null }[];
  others: { name: string; drained: boolean; directors: string[] }[];
  /** All that are known, this one first. */
  sites: SiteLine[];
};

export type SiteLine = {
  name: string;
  state: string;
  healthy: boolean | null;
  servers_up: number | null;
  servers: number | null;
  directors: { name: string | null; address: string | null; here: boolean; reachable: boolean }[];
};

export type PeerState = {
  name: string | null;
  version: string | null;
  site: string | null;
  sync: string;
  text: string;
  services: string;
  drifted: number;
  problem_groups?: ProblemGroup[];
  trouble_count: number | null;
  /** The instances of this director that it could take over. */
  backup_of: string[];
};

export type PeerDrift = {
  address: string;
  name: string | null;
  result: string;
  reason: string | null;
  differences: { service: string; real: string | null; setting: string; here: string | null; there: string | null }[];
  more: boolean;
};

export type ActiveConfiguration = { lines: string[]; truncated: boolean };

export type Director = {
  name: string | null;
  address: string | null;
  here: boolean;
  answers: boolean;
  reason: string | null;
  instances: Instance[];
  /** Null: it can be reached. Earlier daemons do not say. */
  away_since?: string | null;
  /** Null: it is this director. */
  state?: PeerState | null;
  /** The site within which it elects. Earlier daemons do not say. */
  election?: string | null;
};

export type Instance = {
  name: string | null;
  vrid: number;
  state: string;
  /** Null: only its adverts are heard. */
  priority: number | null;
  addresses: string[];
  since: string | null;
  cause: string | null;
  /** The address of the master that it hears. */
  master?: string | null;
};

export type Plane = {
  kind: string;
  mode: string;
  note: string | null;
  failed: boolean;
  verdicts?: Record<string, number>;
  table?: { entries: number; places: number; full: boolean } | null;
  interfaces?: { name: string; hook: string | null; reason: string }[];
};

export type Service = {
  /** Its address. */
  name: string;
  service_name?: string | null;
  vip: string;
  port: number;
  protocol: string;
  scheduler: string;
  mode: string;
  state: string;
  unchecked: boolean;
  serving: string;
  servers_up: number;
  servers: number;
  draining: number;
  active: number;
  connections: number;
  in_packets: number;
  in_bytes: number;
  since: string | null;
  /** Packets that reached no server. */
  dropped: number;
};

/** Of /services/NAME: a service with its servers. */
export type ServiceDetail = {
  name?: string | null;
  vip: string;
  port: number;
  protocol: string;
  scheduler: string;
  mode: string;
  state: string;
  quorum: number;
  sorry_server: string | null;
  sorry_server_active: boolean;
  connections: number;
  in_packets: number;
  in_bytes: number;
  reals: Real[];
  by_hand: boolean;
  serving: string | null;
  persistence: number;
  /** What servers with full NAT see; null: the clients'. */
  local_addresses?: string[] | null;
  syn_proxy?: boolean;
  not_forwarded?: string | null;
  fail_open_active?: boolean;
  /** By verdict. */
  drops?: Record<string, number> | null;
};

export type Real = {
  address: string;
  port: number;
  weight: number;
  configured_weight: number;
  state: string;
  active: number;
  inactive: number;
  connections: number;
  in_packets: number;
  in_bytes: number;
  check: Check | null;
  checks: CheckDetail[];
  silent: boolean;
  paused?: string;
  reserve?: boolean;
  name?: string | null;
  /** connections: of the whole cluster. */
  drain?: { state: string; since: string | null; connections: number } | null;
};

export type Check = {
  type: string;
  up: boolean;
  evidence: string;
  remedy?: string | null;
  duration_ms: number;
  since: string | null;
};

export type CheckDetail = {
  type: string;
  target: string;
  phase: string;
  passed: boolean;
  evidence: string;
  duration_ms: number;
  at: string | null;
  since: string | null;
  runs: number;
  failed: number;
  in_arow: number;
  downtime_seconds: number;
  changes: { at: string; up: boolean; evidence: string }[];
};

export type Status = {
  version: string;
  pid: number;
  generation: number;
  config_file: string | null;
  started_at: string;
  vrrp: Vrrp[];
  plane: Plane;
  problems?: Problem[];
  overrides: Override[];
  edited_files?: string[];
};

export type Override = {
  service: string;
  real: string | null;
  weight: number | null;
  admin: string | null;
  since: string;
  deadline: string | null;
  then: string | null;
  added: boolean;
  removed: boolean;
};

export type Vrrp = {
  name: string;
  state: string;
  vrid: number;
  version: number;
  interface_name: string | null;
  priority: number;
  effective_priority: number;
  priority_terms: string[];
  vips: string[];
  master: string | null;
  master_priority: number;
  since: string;
  cause: string;
  counters: Record<string, number>;
  history: Transition[];
  trackers: Tracker[];
  /** An operator had it leave the mastership. */
  stands_back_since: string | null;
};

export type Tracker = {
  kind: string;
  name: string;
  weight: number;
  standing: string;
  evidence: string;
  term: number;
};

export type Transition = {
  at: string;
  from: string;
  to: string;
  cause: string;
  priority: number;
  terms: string;
};

export type Symptom = {
  kind: string;
  service: string | null;
  since: string;
  fact: string;
  likely: string;
  proof: string;
  remedy: string;
  otherwise: string;
};

export type WhyInstance = {
  instance: string;
  state: string;
  since: string;
  master: string | null;
  verdict: string;
  chain: { name: string; decides: boolean; text: string }[];
  decisions: { at: string; state: string; text: string; priority: number; terms: string }[];
  history: Transition[];
  signs: Symptom[];
  /** The newest first. */
  earlier?: Event[] | null;
};

export type WhyService = {
  services: { service: ServiceDetail; signs: Symptom[] }[];
  not_forwarded: string | null;
  earlier?: Event[] | null;
};

export type WhyReal = {
  places: {
    vip: string;
    port: number;
    protocol: string;
    sorry_server_active: boolean;
    fail_open_active?: boolean;
    service_name?: string | null;
    real: Real;
    signs: Symptom[];
  }[];
  earlier?: Event[] | null;
};

export type Event = {
  id: number;
  at: string;
  type: string;
  level: string;
  text: string;
  subject: string | null;
  service: string | null;
  before: string | null;
  after: string | null;
  cause: string | null;
};

export type Visitor = { name: string | null; role: "none" | "read_only" | "admin" };

export type History = {
  step_seconds: number;
  until: string;
  connections: number[];
  packets: number[];
  bytes: number[];
};

export type Change = {
  operation: "set" | "drain" | "maintenance" | "undrain" | "reset";
  service?: string;
  real?: string;
  weight?: number;
  deadline_seconds?: number;
  then?: "keep" | "reset" | "drop";
};

export type ChangesAnswer = {
  generation: number;
  dry_run: boolean;
  refused: string | null;
  conflict: boolean;
  changes: string[];
  note: string | null;
  /** Absent: the change was not shared. */
  peers?: { address: string; name?: string | null; state: string }[] | null;
};

export type Diff = {
  config_file: string;
  generation: number;
  changes: string[];
  overridden: string[];
  refused: string | null;
};

export type ReloadAnswer = {
  result: string;
  config_file: string;
  generation: number;
  complaints: number;
  errors: number;
  changes: string[];
  reason: string | null;
  file_faults: string[];
};

export type Connection = {
  protocol: string;
  expires_in_seconds: number;
  state: string;
  client: string;
  client_port: number;
  virtual: string;
  virtual_port: number;
  server: string;
  server_port: number;
  service_name?: string | null;
  server_name?: string | null;
};

export type Packet = {
  source: string;
  destination: string;
  protocol: string;
  bytes: number;
  device: string;
  verdict: string;
  service: string | null;
  server: string | null;
  server_name?: string | null;
  at: string | null;
};
