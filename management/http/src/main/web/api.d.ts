// Generated from openapi.json by OpenApiTest. Do not edit.

export type ActiveConfiguration = {
  lines: Array<string>;
  truncated: boolean;
};

export type AdvertCopies = {
  port: number;
  unavailable: string | null;
  answering: Array<string>;
  silent: Array<string>;
  only_from: Array<string>;
};

export type AnnounceReport = {
  routing_daemon: string;
  answers: boolean;
  drained_since: string | null;
  sessions: Array<AnnounceReportSession>;
  addresses: Array<AnnounceReportAddress>;
};

export type AnnounceReportAddress = {
  address: string;
  state: string;
  since: string;
  reason: string;
  exported_to: Array<string>;
  others: Array<string>;
  aggregate: string | null;
};

export type AnnounceReportSession = {
  name: string;
  established: boolean;
  state: string;
};

export type Bfd = {
  name: string;
  state: string;
  neighbour: string;
  since: string;
  reason: string;
  tx_ms: number;
  rx_ms: number;
  detection_ms: number;
  flaps: number;
  counters: Record<string, number>;
};

export type BlockList = {
  blocks: Array<ClientBlock>;
};

export type Check = {
  type: string;
  up: boolean;
  evidence: string;
  duration_ms: number;
  since: string | null;
  remedy: string | null;
  ignored: boolean | null;
};

export type CheckChange = {
  at: string;
  up: boolean;
  evidence: string;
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
  changes: Array<CheckChange>;
  vip_timeout: boolean | null;
};

export type ClientBlock = {
  network: string;
  service: string | null;
  since: string;
  until: string | null;
  by: string;
};

export type ClientCounts = {
  served: number;
  unverified: number;
  denied: number;
  limit: number;
  no_server: number;
  refused: number;
  unanswered: number;
  other: number;
};

export type ClientRates = {
  served_per_second: number;
  failed_per_second: number;
  unverified_per_second: number;
  recent: ClientCounts;
  last_minute: ClientCounts;
  blind_spot: string | null;
};

export type ClusterReport = {
  directors: Array<ClusterReportDirector>;
  sites: Array<ClusterReportSite>;
};

export type ClusterReportDirector = {
  name: string;
  here: boolean;
  site: string | null;
  state: string;
  reason: string;
  version: string | null;
  revision: number | null;
  clients: ClusterReportRates | null;
};

export type ClusterReportRates = {
  served_per_second: number;
  failed_per_second: number;
  unverified_per_second: number;
};

export type ClusterReportSite = {
  name: string;
  clients: ClusterReportRates | null;
};

export type ConnectionTable = {
  entries: number;
  places: number;
  full: boolean;
};

export type Decision = {
  at: string;
  state: string;
  text: string;
  priority: number;
  terms: string;
  other: string | null;
  other_priority: number;
  preemption: boolean;
};

export type DiffAnswer = {
  config_file: string;
  generation: number;
  changes: Array<string>;
  overridden: Array<string>;
  refused: string | null;
  refused_parts: Array<string> | null;
  new_errors: Array<string>;
  basis: string | null;
};

export type DirectorAnswer = {
  result: string;
  moves: Array<SwitchoverAnswer>;
  reason: string | null;
  connections: string | null;
  announced: Array<DirectorAnswerAnnounced>;
  note: string | null;
  reason_parts: Array<string> | null;
};

export type DirectorAnswerAnnounced = {
  address: string;
  state: string;
  others: Array<string>;
  obstacle: string | null;
  obstacle_parts: Array<string> | null;
};

export type DirectorOrder = {
  back?: boolean;
  force?: boolean;
  waits?: boolean;
  dry_run?: boolean;
  by?: string | null;
  survives_reboot?: boolean | null;
};

export type DrainedMachine = {
  name: string;
  here: boolean;
};

export type DriftAnswer = {
  peers: Array<DriftAnswerPeer>;
};

export type DriftAnswerDifference = {
  service: string;
  real: string | null;
  setting: string;
  here: string | null;
  there: string | null;
  service_name: string | null;
  real_name: string | null;
};

export type DriftAnswerPeer = {
  address: string;
  name: string | null;
  result: string;
  reason: string | null;
  differences: Array<DriftAnswerDifference>;
  more: boolean;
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
  service_name: string | null;
  real_name: string | null;
  code: string | null;
  failover: boolean | null;
};

export type EventList = {
  events: Array<Event>;
  last: number;
  missed: number;
  restarted: boolean;
};

export type Failure = {
  error: string;
  code?: string | null;
};

export type FloatingReport = {
  address: string;
  provider: string;
  instance: string;
  state: string;
  holder: string | null;
  self: string | null;
  since: string | null;
  checked_at: string | null;
  troubles: Array<string>;
  moves: number;
  calls: number;
  failed_calls: number;
};

export type IdleExpiry = {
  connections: number;
  timeout_seconds: number;
};

export type Interface = {
  name: string;
  index: number;
  hook: string | null;
  reason: string;
  origin: string | null;
};

export type IpvsTableConnection = {
  protocol: string;
  expires_in_seconds: number;
  state: string;
  client: string;
  client_port: number;
  virtual: string;
  virtual_port: number;
  server: string;
  server_port: number;
  engine: string | null;
  engine_data: string | null;
  service_name: string | null;
  server_name: string | null;
};

export type KubernetesReport = {
  server: string;
  connected: boolean;
  since: string;
  allocates: boolean;
  services: number;
  pending: number;
  pools: Array<KubernetesReportPool>;
};

export type KubernetesReportPool = {
  name: string;
  size: number;
  used: number;
};

export type Lease = {
  seconds: number;
  runs: boolean;
};

export type LocalPorts = {
  server: string;
  protocol: string;
  addresses: Array<string>;
  used: number;
  ports: number;
};

export type Overview = {
  at: string;
  name: string;
  version: string;
  pid: number;
  generation: number;
  started_at: string;
  config_file: string | null;
  directors: Array<OverviewDirector>;
  warnings: Array<string>;
  more_warnings: boolean;
  changes: number;
  plane: Plane;
  services: Array<OverviewService>;
  edition: number | null;
  since: number | null;
  site: SiteReport | null;
  shares_changes: boolean;
  problem_groups: Array<ProblemGroup>;
  rates_lack: Array<string>;
  cluster: ClusterReport | null;
};

export type OverviewDirector = {
  name: string | null;
  address: string | null;
  here: boolean;
  answers: boolean;
  reason: string | null;
  instances: Array<OverviewInstance>;
  away_since: string | null;
  state: PeerState | null;
  election: string | null;
  drained: boolean;
};

export type OverviewInstance = {
  name: string | null;
  vrid: number;
  state: string;
  priority: number;
  addresses: Array<string>;
  since: string | null;
  cause: string | null;
  master: string | null;
};

export type OverviewService = {
  name: string;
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
  dropped: number;
  service_name: string | null;
  clients: ClientRates | null;
};

export type Peer = {
  address: string;
  taking: Way;
  giving: Way;
  unknown: number;
  homeless: number;
  clashed: number;
  state: PeerState | null;
};

export type PeerResult = {
  address: string;
  name: string | null;
  state: "applied" | "reachable" | "skipped" | "unconfirmed" | "unreachable" | "not_sharing";
  reason: string | null;
};

export type PeerState = {
  name: string | null;
  version: string | null;
  site: string | null;
  sync: string;
  text: string;
  services: string;
  drifted: number;
  trouble: Array<string>;
  trouble_count: number | null;
  backup_of: Array<string>;
  problem_groups: Array<ProblemGroup>;
};

export type Plane = {
  kind: string;
  mode: string;
  adopted: boolean;
  interfaces: Array<Interface>;
  verdicts: Record<string, number>;
  note: string | null;
  table: ConnectionTable | null;
  failed: boolean;
  local_ports: Array<LocalPorts> | null;
  reason: string | null;
  untold: number | null;
  table_pending: boolean | null;
};

export type Problem = {
  code: string;
  severity: "critical" | "warning" | "notice";
  subject: Subject;
  since: string | null;
  summary: string;
  remedy: string;
  cause: string | null;
  remedy_parts: Array<string> | null;
};

export type ProblemGroup = {
  problem: Problem;
  count: number;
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
  checks: Array<CheckDetail>;
  silent: boolean;
  reserve: boolean;
  name: string | null;
  drain: ServerDrain | null;
  paused: string | null;
  redispatched: number | null;
  weight_source: string | null;
  leaves_at: string | null;
  kept_serving: boolean | null;
};

export type ReloadAnswer = {
  result: string;
  config_file: string;
  generation: number;
  complaints: number;
  errors: number;
  changes: Array<string>;
  reason: string | null;
  file_faults: Array<string>;
  reason_parts: Array<string> | null;
  new_errors: Array<string>;
  basis: string | null;
  active: string | null;
};

export type Script = {
  name: string;
  result: string;
  evidence: string;
  flaps: number;
};

export type ServerDrain = {
  state: string;
  since: string;
  connections: number;
  machine: DrainedMachine | null;
  last_resort: boolean | null;
};

export type ServerEntry = {
  service: string;
  label: string;
};

export type ServerWaitAnswer = {
  done: boolean;
  futile: boolean;
  connections: number;
  idle: number;
  waiting_for: Array<string>;
  notes: Array<string>;
  code: string | null;
};

export type Service = {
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
  reals: Array<Real>;
  by_hand: boolean;
  serving: string | null;
  persistence: number;
  client_prefix: number;
  out_packets: number;
  out_bytes: number;
  drops: Record<string, number> | null;
  local_addresses: Array<string> | null;
  syn_proxy: boolean;
  fail_open_active: boolean;
  not_forwarded: string | null;
  name: string | null;
  health_hold: string | null;
  clients: ClientRates | null;
  expected_servers: number | null;
  idle_expiry: IdleExpiry | null;
};

export type ServiceChange = {
  operation: "set" | "drain" | "maintenance" | "undrain" | "add" | "remove" | "reset" | "block" | "unblock";
  service?: string | null;
  real?: string;
  weight?: number | null;
  deadline_seconds?: number | null;
  then?: "keep" | "reset" | "drop" | null;
  block?: string | null;
  name?: string | null;
  keep?: number | null;
  network?: string | null;
  force?: boolean | null;
  last_resort?: boolean | null;
};

export type ServiceChanges = {
  changes: Array<ServiceChange>;
  dry_run?: boolean;
  generation?: number | null;
  by?: string | null;
  local?: boolean | null;
};

export type ServiceChangesAnswer = {
  generation: number;
  dry_run: boolean;
  refused: string | null;
  conflict: boolean;
  changes: Array<string>;
  note: string | null;
  peers: Array<PeerResult> | null;
  incomplete: string | null;
};

export type ServiceOverride = {
  service: string;
  real: string | null;
  weight: number | null;
  admin: string | null;
  since: string;
  deadline: string | null;
  then: "keep" | "reset" | "drop" | null;
  added: boolean;
  removed: boolean;
  block: string | null;
  name: string | null;
  last_resort: boolean | null;
  file_weight: number | null;
  except: Array<string> | null;
};

export type SignIn = {
  token: string;
};

export type SiteOrder = {
  name: string;
  back?: boolean;
  force?: boolean;
  waits?: boolean;
  dry_run?: boolean;
};

export type SiteReport = {
  name: string;
  state: string;
  addresses: Array<SiteReportAddress>;
  others: Array<SiteReportOther>;
  sites: Array<SiteReportLine>;
};

export type SiteReportAddress = {
  address: string;
  healthy: boolean;
  reason: string | null;
};

export type SiteReportDirector = {
  name: string | null;
  address: string | null;
  here: boolean;
  reachable: boolean;
};

export type SiteReportLine = {
  name: string;
  state: string;
  healthy: boolean | null;
  servers_up: number | null;
  servers: number | null;
  directors: Array<SiteReportDirector>;
};

export type SiteReportOther = {
  name: string;
  drained: boolean;
  directors: Array<string>;
};

export type SourceReport = {
  source: string;
  servers: number;
  answered_at: string | null;
  fault: string | null;
};

export type StatusReport = {
  version: string;
  pid: number;
  generation: number;
  config_file: string | null;
  started_at: string;
  vrrp: Array<Vrrp>;
  sync_groups: Array<SyncGroup>;
  scripts: Array<Script>;
  services: Array<Service>;
  plane: Plane;
  bfd: Array<Bfd>;
  warnings: Array<string>;
  vrrp_loop: VrrpLoop;
  signs: Array<Symptom>;
  bfd_unmatched: Record<string, number>;
  peers: Array<Peer>;
  refusal: string | null;
  file_faults: Array<string>;
  overrides: Array<ServiceOverride>;
  announce: AnnounceReport | null;
  sources: Array<SourceReport>;
  site: SiteReport | null;
  edited_files: Array<string>;
  floating_addresses: Array<FloatingReport>;
  kubernetes: KubernetesReport | null;
  flapping: Array<string>;
  problems: Array<Problem>;
  revision: number;
  block_count: number;
  rates_lack: Array<string>;
  cluster: ClusterReport | null;
};

export type Subject = {
  kind: "director" | "service" | "server" | "address" | "instance" | "peer" | "site" | "interface" | "session" | "script" | "file" | "setting" | "source" | "kubernetes_service" | "thread" | "unknown";
  id: string;
  name: string | null;
};

export type SwitchoverAnswer = {
  result: string;
  instances: Array<string>;
  master: string | null;
  took_ms: number | null;
  reason: string | null;
  connections: string | null;
  successor: string | null;
  reason_parts: Array<string> | null;
};

export type SwitchoverOrder = {
  instance: string;
  to?: string | null;
  back?: boolean;
  force?: boolean;
  by?: string | null;
};

export type Symptom = {
  kind: string;
  vip: string | null;
  service: string | null;
  reals: Array<string>;
  nobody: boolean;
  since: string;
  fact: string;
  likely: string;
  proof: string;
  remedy: string;
  otherwise: string;
  service_name: string | null;
};

export type SyncGroup = {
  name: string;
  state: string;
  members: Array<string>;
};

export type TraceAnswer = {
  last: number;
  packets: Array<TraceAnswerPacket>;
};

export type TraceAnswerPacket = {
  source: string;
  destination: string;
  protocol: string;
  bytes: number;
  device: string;
  verdict: string;
  service: string | null;
  server: string | null;
  at: string | null;
  service_name: string | null;
  server_name: string | null;
};

export type Tracker = {
  kind: string;
  name: string;
  weight: number;
  standing: string;
  evidence: string;
  term: number;
  fused: boolean;
  fault: string | null;
};

export type TrafficHistory = {
  service: string | null;
  step_seconds: number;
  until: string;
  connections: Array<number>;
  packets: Array<number>;
  bytes: Array<number>;
};

export type Transition = {
  at: string;
  from: string;
  to: string;
  cause: string;
  priority: number;
  terms: string;
  adjusted: boolean;
};

export type Visitor = {
  name: string | null;
  role: string;
};

export type Vrrp = {
  name: string;
  state: string;
  vrid: number;
  version: number;
  interface_name: string | null;
  priority: number;
  effective_priority: number;
  priority_terms: Array<string>;
  vips: Array<string>;
  master: string | null;
  since: string;
  cause: string;
  faults: Array<string>;
  counters: Record<string, number>;
  source: string | null;
  master_priority: number;
  preempt: boolean;
  group: string | null;
  timer_ms: number | null;
  preempt_delay_ms: number | null;
  waits_for_group: boolean;
  trackers: Array<Tracker>;
  history: Array<Transition>;
  decisions: Array<Decision>;
  lease: Lease;
  stands_back_since: string | null;
  copies: AdvertCopies | null;
};

export type VrrpLoop = {
  real_time: boolean;
  timers: number;
  late_median_micros: number;
  late_p99_micros: number;
  late_worst_micros: number;
  unmatched: Record<string, number>;
  late_recent_micros: number;
  delay: string | null;
  memory: string | null;
};

export type Way = {
  state: string;
  reason: string;
  connections: number;
  behind_ms: number | null;
  without_room: number;
};

export type WhichAnswer = {
  served: boolean;
  client: string;
  destination: string;
  service: string | null;
  server: string | null;
  method: string | null;
  reason: string;
  expires_seconds: number | null;
  explanation: string;
  service_name: string | null;
  server_name: string | null;
};

export type Why = {
  instance: string;
  state: string;
  since: string;
  master: string | null;
  verdict: string;
  chain: Array<WhyTerm>;
  decisions: Array<Decision>;
  history: Array<Transition>;
  signs: Array<Symptom>;
  earlier: Array<Event> | null;
};

export type WhyAnnounced = {
  announced: AnnounceReportAddress;
  chain: Array<WhyTerm>;
  history: Array<WhyAnnouncedChange>;
  signs: Array<Symptom>;
  earlier: Array<Event> | null;
};

export type WhyAnnouncedChange = {
  at: string;
  from: string;
  to: string;
  cause: string;
};

export type WhyReal = {
  places: Array<WhyRealPlace>;
  earlier: Array<Event> | null;
  kubernetes: Array<string> | null;
};

export type WhyRealPlace = {
  vip: string;
  port: number;
  protocol: string;
  sorry_server_active: boolean;
  fail_open_active: boolean;
  real: Real;
  signs: Array<Symptom>;
  service_name: string | null;
};

export type WhyService = {
  services: Array<WhyServicePlace>;
  not_forwarded: string | null;
  earlier: Array<Event> | null;
  kubernetes: Array<string> | null;
  rates_lack: Array<string> | null;
};

export type WhyServicePlace = {
  service: Service;
  signs: Array<Symptom>;
};

export type WhyTerm = {
  name: string;
  decides: boolean;
  text: string;
  remedy: string | null;
};
