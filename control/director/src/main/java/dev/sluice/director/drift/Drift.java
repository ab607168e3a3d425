package dev.sluice.director.drift;

import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.config.DriftAnswer.Difference;
import dev.sluice.api.config.DriftState;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.drift.LastingDifferences.Mismatch;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Options;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ObjectNames;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceDigests;
import dev.sluice.sync.ServiceDigests.Setting;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the services with those of each peer, once a second, and reports differences that last.
 * While all agree, only the digests of {@link ServiceDigests#BUCKETS} buckets travel. Where a
 * bucket differs twice in a row, both sides list its services; settings travel only on request.
 */
public final class Drift {
  /** The most differences of an answer. */
  private static final int MOST_DIFFERENCES = 1_000;

  private final boolean hasServices;
  private final Peers peers;
  private final ServiceSources sources;
  private final LocalServices local;
  private final SiteDrains drains;
  private final FileDrift files = new FileDrift();
  private final Outbox out;

  private @Nullable String site;
  private boolean due;
  private long question;
  private long differedBefore;
  private long asked;
  private @Nullable ServiceDigests told;
  private Map<InetAddress, LastingDifferences> compared = Map.of();

  /** Connects the parts. */
  public Drift(Options options, ServiceSources sources, Peers peers, Outbox out) {
    this.hasServices = options.services();
    this.peers = peers;
    this.sources = sources;
    this.local = new LocalServices(sources);
    this.drains = new SiteDrains(sources);
    this.out = out;
  }

  /** Takes the running configuration. */
  public void configure(Configuration configuration) {
    site = configuration.site() == null ? null : configuration.site().name();
  }

  /** Once a second. */
  public void tick() {
    due = true;
  }

  /** Begins or ends a question for the peers' settings. */
  public void on(Input.CompareServices input) {
    question = input.question();
  }

  /** Compares if that is due, and answers a new question at once. */
  public void reconcile(Moment now) {
    boolean ticked = due;
    due = false;
    if (ticked) {
      files.compare(peers.all().stream().filter(this::isOfThisSite).toList(), now);
    }
    if (!hasServices || peers.all().stream().allMatch(peer -> report(peer) == null)) {
      told = null;
      compared = Map.of();
      return;
    }
    Set<Long> questions = questions();
    ServiceDigests before = told;
    if (!ticked
        && before != null
        && before.question() == question
        && before.answer().questions().equals(questions)) {
      return;
    }
    boolean changed = local.update();
    long differing = differing(_ -> true);
    long listed = before == null ? 0 : before.listed();
    if (ticked) {
      listed = differing & differedBefore;
      differedBefore = differing;
      compare(now);
    }
    Map<String, Long> services = new HashMap<>();
    local.digests(listed).forEach((name, digest) -> services.put(name, digest.value()));
    var next =
        new ServiceDigests(
            local.buckets(),
            listed,
            services,
            listedDrains(),
            question,
            answer(questions, changed));
    told = next.equals(before) ? before : next;
  }

  private Set<Long> questions() {
    Set<Long> all = new HashSet<>();
    for (Peer peer : peers.all()) {
      ServiceDigests theirs = digests(peer);
      if (theirs != null && theirs.question() != 0) {
        all.add(theirs.question());
      }
    }
    return all;
  }

  /** The buckets that differ from those of some peers in this site. */
  private long differing(Predicate<ServiceDigests> which) {
    long differing = 0;
    for (Peer peer : peers.all()) {
      ServiceDigests theirs = digests(peer);
      if (theirs != null && isOfThisSite(peer) && which.test(theirs)) {
        differing |= local.differing(theirs);
      }
    }
    return differing;
  }

  private ServiceDigests.Answer answer(Set<Long> questions, boolean changed) {
    long before = asked;
    asked = differing(theirs -> theirs.question() != 0);
    return told != null
            && !changed
            && asked == before
            && told.answer().questions().equals(questions)
        ? told.answer()
        : local.answer(questions, asked);
  }

  private List<Setting> listedDrains() {
    List<ServiceDigests> others =
        peers.all().stream()
            .filter(peer -> !isOfThisSite(peer))
            .flatMap(peer -> Stream.ofNullable(digests(peer)))
            .toList();
    return others.isEmpty()
        ? List.of()
        : drains.listed(others.stream().flatMap(theirs -> theirs.drains().stream()).toList());
  }

  private void compare(Moment now) {
    Map<InetAddress, LastingDifferences> next = new HashMap<>();
    for (Peer peer : peers.all()) {
      ServiceDigests theirs = digests(peer);
      if (theirs == null) {
        continue;
      }
      LastingDifferences its = compared.getOrDefault(peer.address(), new LastingDifferences());
      next.put(peer.address(), its);
      boolean drifted = !its.lasting().isEmpty();
      if (isOfThisSite(peer)) {
        long differing = local.differing(theirs);
        long unlisted = differing & ~theirs.listed();
        its.update(
            mismatches(theirs, differing & theirs.listed()),
            service -> Digests.has(unlisted, Digests.bucket(service)),
            now.nanos());
      } else {
        its.update(drainMismatches(theirs), _ -> false, now.nanos());
      }
      if (drifted == its.lasting().isEmpty()) {
        out.event(
            new JournalEvent.Sync(
                drifted
                    ? new SyncEvent.ServicesAgree(peer.address())
                    : new SyncEvent.ServicesDiffer(
                        peer.address(), diagnosis(peer, its.lasting()).sentence())));
      }
    }
    compared = next;
  }

  private Map<String, Mismatch> mismatches(ServiceDigests theirs, long buckets) {
    Map<String, Mismatch> found = new HashMap<>();
    Map<String, LocalServices.Digest> ours = local.digests(buckets);
    ours.forEach((name, digest) -> {
      Long there = theirs.services().get(name);
      if (there == null || there != digest.value()) {
        found.put(name, new Mismatch(digest.value(), there, digest.patienceNanos()));
      }
    });
    theirs
        .services()
        .forEach((name, digest) -> {
          if (!ours.containsKey(name) && Digests.has(buckets, Digests.bucket(name))) {
            found.put(name, new Mismatch(null, digest, LocalServices.PATIENCE_NANOS));
          }
        });
    return found;
  }

  private Map<String, Mismatch> drainMismatches(ServiceDigests theirs) {
    Map<String, Mismatch> found = new HashMap<>();
    for (Difference difference : drains.differences(theirs.drains())) {
      long server = Digests.of(0, String.valueOf(difference.real()));
      found.putIfAbsent(
          difference.service(), new Mismatch(server, server, LocalServices.PATIENCE_NANOS));
    }
    return found;
  }

  private boolean isOfThisSite(Peer peer) {
    return peer.summary() != null && Objects.equals(peer.summary().site(), site);
  }

  private static @Nullable PeerReport report(Peer peer) {
    return peer.summary() == null ? null : peer.summary().report();
  }

  private static @Nullable ServiceDigests digests(Peer peer) {
    PeerReport report = report(peer);
    return report == null ? null : report.services();
  }

  private Diagnosis diagnosis(Peer peer, List<String> services) {
    int others = services.size() - 1;
    String first = services.getFirst();
    return new Diagnosis(
        ObjectNames.label(sources.names().ofIds(first, null).service(), first)
            + (others == 0 ? " differs" : " and " + others + " more differ")
            + " between this director and "
            + peer.label()
            + ", so a failover would change how clients are served",
        "run 'sluice diff --peer', then make the missing change, or run 'sluice reload' where the edited file is not loaded yet");
  }

  /** The same comparison of the files that the configuration names. */
  public FileDrift files() {
    return files;
  }

  /** What the peers hear; null: nothing is compared. */
  public @Nullable ServiceDigests told() {
    return told;
  }

  /** The services that have differed from a peer's for a while; null: they cannot be compared. */
  public @Nullable List<String> drifted(InetAddress peer) {
    LastingDifferences its = compared.get(peer);
    return its == null ? null : its.lasting();
  }

  /** A problem for each peer with such services. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    for (Peer peer : peers.all()) {
      List<String> services = drifted(peer.address());
      if (services != null && !services.isEmpty()) {
        all.add(
            ProblemCode.PEER_SERVICES_DIFFER.of(
                Subject.peer(peer.address(), peer.name()),
                diagnosis(peer, services).prefixed("connection_sync: ")));
      }
    }
    return all;
  }

  /** Whether all peers that compare have answered this question. */
  public boolean isAnswered(long number) {
    return peers.all().stream()
        .flatMap(peer -> Stream.ofNullable(digests(peer)))
        .allMatch(theirs -> !hasServices || theirs.answer().questions().contains(number));
  }

  /** The differences by the answers to this question. */
  public DriftAnswer differences(long number) {
    return new DriftAnswer(peers.all().stream().map(peer -> differences(peer, number)).toList());
  }

  private DriftAnswer.Peer differences(Peer peer, long number) {
    String address = Addresses.text(peer.address());
    ServiceDigests theirs = digests(peer);
    if (told == null || theirs == null || !theirs.answer().questions().contains(number)) {
      return new DriftAnswer.Peer(
          address, peer.name(), DriftState.UNKNOWN, obstacle(peer), List.of(), false);
    }
    List<Difference> found;
    String reason = null;
    boolean more = false;
    if (isOfThisSite(peer)) {
      long differing = local.differing(theirs);
      long answered = differing & theirs.answer().buckets();
      List<Setting> there =
          theirs.answer().settings().stream()
              .filter(setting -> Digests.has(answered, Digests.bucket(setting.service())))
              .toList();
      found = SettingDifferences.between(local.settings(answered), there);
      more = answered != differing;
    } else {
      found = drains.differences(theirs.drains());
      reason = "it is in another site, so only drains and maintenance of servers are compared";
    }
    return new DriftAnswer.Peer(
        address,
        peer.name(),
        found.isEmpty() && !more ? DriftState.SAME : DriftState.DIFFERENT,
        reason,
        named(found.stream().limit(MOST_DIFFERENCES).toList()),
        more || found.size() > MOST_DIFFERENCES);
  }

  private List<Difference> named(List<Difference> differences) {
    NameLookup names = sources.names();
    List<Difference> all = new ArrayList<>();
    for (Difference d : differences) {
      ServerNames its = names.ofIds(d.service(), d.real());
      all.add(
          new Difference(
              d.service(), d.real(), d.setting(), d.here(), d.there(), its.service(), its.real()));
    }
    return all;
  }

  private String obstacle(Peer peer) {
    if (!hasServices) {
      return "this daemon runs VRRP only (--vrrp)";
    }
    if (peer.taking().stage() == SyncSnapshot.Stage.APART) {
      return peer.taking().reason();
    }
    return digests(peer) == null
        ? "it does not report its services: its sluice is of another version, or runs VRRP only"
        : "it has not answered in time: 'sluice get peers' there shows whether it is connected";
  }
}
