package dev.sluice.rollout;

import dev.sluice.api.Failure;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * A director in memory. Its main file includes every other file but the key. Words in the files
 * stand for what the daemon finds: {@code broken}, {@code dead}, {@code vrid}, {@code plain},
 * {@code quorum}, {@code fails on NAME}, {@code isolates NAME}.
 */
final class FakeMachine implements RolloutAgentHost {
  static final String KEY = "/key";
  static final String SCRIPT = "/script";

  /** Orders the writes of all machines. */
  private static final AtomicLong WRITES = new AtomicLong();

  final Member member;
  final Map<String, String> disk = new TreeMap<>();
  Map<String, String> active;
  List<Member> members = List.of();
  Map<String, String> sites = Map.of();
  List<String> peers = List.of();
  List<String> livePeers = List.of();
  List<String> dropped = List.of();
  Links links = new Links(List.of(), List.of(), List.of(), 0, List.of());
  Inspection inspection =
      new Inspection(List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), 0);
  VipProbe.Result probed = VipProbe.Result.ACCEPTED;
  Step.Trust trust = new Step.Trust(false, false);
  boolean master;
  Advice remedy = Advice.plain("");
  boolean reachable = true;
  boolean locked;
  boolean stopped;
  List<KnownRevisions.OfDirector> missed = List.of();
  boolean diskFull;
  FakeTicker ticker = new FakeTicker();

  /** The counts of clients by the length of their history. */
  IntFunction<TrafficReport> traffic = _ -> new TrafficReport(0, List.of());

  /** What offered files do to the services of the active ones. */
  Function<Map<String, String>, List<ServiceImpact>> impacts = _ -> List.of();

  /** What offered files require of the servers. */
  Function<Map<String, String>, Inspection> inspections = _ -> inspection;

  /** The results of probes through a tunnel or by NAT. */
  VipProbe.Result probedOtherWay = VipProbe.Result.ACCEPTED;

  List<StatusReport.Service> services = List.of();
  List<ChangePreview.Server> changedServers = List.of();
  List<String> moreChanges = List.of();

  /** The files that only their owner may read. */
  final Set<String> secret = new HashSet<>();

  final Map<String, SuppliedFile> referenced = new TreeMap<>();
  final Map<String, SuppliedFile> previous = new TreeMap<>();
  private final Map<String, SuppliedFile> replacedOnTrial = new TreeMap<>();
  List<String> replacedInOffer = List.of();
  final List<String> keptEdits = new ArrayList<>();
  final List<StoredRevision> history = new ArrayList<>();

  private final Set<String> written = new HashSet<>();

  private final Consumer<String> beforeChange;
  private Map<String, String> beforeTrial;
  Map<String, SuppliedFile> referencedAtEndOfTrial = Map.of();

  String trialName = "other.conf";
  private LastRollout last;
  private Revision revision = Revision.NONE;
  private String warning = "";

  FakeMachine(Member member, Map<String, String> files, Consumer<String> beforeChange) {
    this.member = member;
    this.beforeChange = what -> beforeChange.accept(member.name() + " " + what);
    disk.putAll(files);
    load(new StoredRevision.Note("", null, List.of()));
  }

  private void load(StoredRevision.Note note) {
    var details =
        new StoredRevision.Details(
            note.author(),
            note.rolledOut() == null,
            List.of(),
            note.copies(),
            List.of(),
            false,
            false);
    active = files();
    String source = Candidate.isRollback(trialName) ? trialName : "other.conf";
    history.addFirst(
        new StoredRevision(history.size() + 1, history.size(), 0, source, set(active), details));
    long text = active.toString().hashCode();
    revision = revision.with(new Revision.Text(text, text, WRITES.incrementAndGet()));
  }

  static FileSet set(Map<String, String> files) {
    return new FileSet(
        new TreeMap<>(files).entrySet().stream().map(e -> text(e.getKey(), e.getValue())).toList());
  }

  static FileText text(String name, String text) {
    return FileText.of(name, text.getBytes(StandardCharsets.ISO_8859_1), false);
  }

  private static Map<String, String> map(List<FileText> files) {
    return files.stream()
        .collect(
            Collectors.toMap(
                FileText::name, f -> new String(f.bytes(), StandardCharsets.ISO_8859_1)));
  }

  private static boolean has(Map<String, String> files, String word) {
    return files.values().stream().anyMatch(text -> text.contains(word));
  }

  Map<String, String> files() {
    Map<String, String> files = new TreeMap<>(disk);
    files.remove(KEY);
    files.remove(SCRIPT);
    return files;
  }

  @Override
  public boolean lock() {
    if (stopped) {
      throw new CommandException(RolloutAgent.STOPPED, "no daemon runs");
    }
    boolean free = !locked;
    locked = true;
    return free;
  }

  @Override
  public RunningFiles running() {
    boolean empty = active.get("").isEmpty();
    return new RunningFiles(
        "/etc/sluice.conf",
        set(active).files().stream()
            .map(f -> new RunningFiles.File(f.name(), f.checksum()))
            .toList(),
        files().keySet().stream().filter(name -> !active.containsKey(name)).toList(),
        beforeTrial == null ? RunningFiles.Trial.NONE : RunningFiles.Trial.ROLLOUT,
        empty || has(active, "plain") ? List.of() : members,
        !empty,
        peers,
        empty ? null : KEY,
        sites);
  }

  @Override
  public Step.Trust trust() {
    return trust;
  }

  @Override
  public DirectorHealth health() {
    Problem down =
        ProblemCode.SERVICE_DOWN
            .of(Subject.DIRECTOR, new Diagnosis("web is down", remedy))
            .criticalIf(master);
    boolean dead = has(active, "dead") || has(active, "fails on " + member.name());
    return new DirectorHealth(
        master,
        has(active, "isolates " + member.name()) ? List.of() : livePeers,
        services,
        dead ? List.of(down) : List.of(),
        false,
        List.of(new SiteReport.Address("192.0.2.10", !has(active, "quorum"), "below its quorum")),
        false);
  }

  @Override
  public ChangePreview offer(Step.Offer offer, List<String> replaced) {
    replacedInOffer = replaced;
    Map<String, String> next = map(offer.files().files());
    String refusal = refusal(next, offer.force());
    return new ChangePreview(
        refusal,
        member.name(),
        next.equals(active) ? moreChanges : List.of("web changed", "mail removed"),
        List.of(),
        has(next, "vrid") == has(active, "vrid") ? List.of() : List.of("virtual_router_id"),
        dropped,
        !next.get("").isEmpty(),
        KEY,
        List.copyOf(next.keySet()),
        files().keySet().stream().filter(name -> !next.containsKey(name)).toList(),
        List.of(),
        changedServers,
        0,
        links,
        inspections.apply(next),
        impacts.apply(next),
        refusal != null && !has(next, "broken") ? Failure.Code.FORCE_REQUIRED : null,
        null);
  }

  @Override
  public TrafficReport traffic(int seconds) {
    return traffic.apply(seconds);
  }

  @Override
  public List<VipProbe.Result> probe(List<VipProbe> probes) {
    return probes.stream().map(probe -> probe.way() == null ? probed : probedOtherWay).toList();
  }

  private String refusal(Map<String, String> next, boolean force) {
    if (!force && next.get("").isEmpty() && !active.get("").isEmpty()) {
      return "everything would be removed; remedy: if that is intended, 'sluice apply --force'";
    }
    return has(next, "broken") ? "a brace is missing" : null;
  }

  @Override
  public void beginTrial(Step.Offer offered, int seconds, CommandWording wording) {
    beforeChange.accept("trial");
    beforeTrial = active;
    trialName = offered.name();
    active = map(offered.files().files());
  }

  @Override
  public void endTrial() {
    beforeChange.accept("end");
    referencedAtEndOfTrial = Map.copyOf(referenced);
    active = beforeTrial == null ? active : beforeTrial;
    beforeTrial = null;
  }

  /** Reloads as an operator does on this director alone. */
  void reload() {
    reload(new StoredRevision.Note("", null, List.of()));
  }

  @Override
  public void reload(StoredRevision.Note note) {
    beforeChange.accept("reload");
    load(note);
    beforeTrial = null;
  }

  @Override
  public Optional<FileText> read(String name) {
    return Optional.ofNullable(disk.get(name))
        .map(text ->
            FileText.of(name, text.getBytes(StandardCharsets.ISO_8859_1), secret.contains(name)));
  }

  @Override
  public StoredRevision.Target target(long number) {
    List<StoredRevision.Copy> copies = history.getFirst().copies();
    return new StoredRevision.Target(
        history.get(history.size() - (int) number), List.of(), copies, false);
  }

  @Override
  public void keepEdit(String name) {
    keptEdits.add(disk.get(name));
  }

  @Override
  public List<StoredRevision> history() {
    return List.copyOf(history);
  }

  @Override
  public String keepRejected(String name) {
    return name + ".rejected";
  }

  @Override
  public SuppliedFile readReferenced(String name) {
    return Optional.ofNullable(referenced.get(name))
        .orElseThrow(() -> CommandException.failed("no such file"));
  }

  @Override
  public Runnable writeReferenced(SuppliedFile file) {
    String name = file.text().name();
    SuppliedFile old = referenced.put(name, file);
    replacedOnTrial.put(name, old);
    return () -> referenced.compute(name, (_, _) -> old);
  }

  @Override
  public void settleReferenced(String name, boolean keepPrevious) {
    previous.compute(name, (_, _) -> keepPrevious ? replacedOnTrial.get(name) : null);
  }

  @Override
  public void recoverReferenced(String name) {}

  @Override
  public Optional<SuppliedFile> readPrevious(String name) {
    return Optional.ofNullable(previous.get(name));
  }

  @Override
  public void requireWritable(String name) {}

  @Override
  public void write(FileText file) {
    beforeChange.accept("write");
    disk.putAll(map(List.of(file)));
    written.add(file.name());
  }

  @Override
  public void requireFreeSpace(long bytes) {
    if (diskFull) {
      throw CommandException.failed("the disk is full");
    }
  }

  @Override
  public void restore(FileText file) {
    beforeChange.accept("restore");
    disk.putAll(map(List.of(file)));
  }

  @Override
  public void restrict(FileText like) {
    beforeChange.accept("restrict");
    secret.add(like.name());
  }

  @Override
  public boolean mayRemove(String name) {
    return !name.startsWith("/") || written.contains(name);
  }

  @Override
  public void discard(String name) {
    setAside(name);
    referenced.remove(name);
  }

  @Override
  public void setAside(String name) {
    beforeChange.accept("remove");
    disk.remove(name);
  }

  @Override
  public Optional<LastRollout> last() {
    return Optional.ofNullable(last);
  }

  @Override
  public void store(LastRollout next) {
    beforeChange.accept("store");
    last = next;
  }

  @Override
  public AgentDrain startDrain(Step.Drain step) {
    throw new UnsupportedOperationException("a rollout drains nothing");
  }

  @Override
  public KnownRevisions revisions() {
    return new KnownRevisions(revision, missed, null);
  }

  @Override
  public void revise(Revision rollout) {

    beforeChange.accept("revise");
    revision = revision.rolledOutAs(rollout);
  }

  @Override
  public String warning() {
    return warning;
  }

  @Override
  public void warn(String text) {
    beforeChange.accept("warn");
    warning = text;
  }

  @Override
  public Instant now() {
    return ticker.now();
  }

  @Override
  public void sleep() {
    ticker.sleep();
  }
}
