package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Errno;
import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.Trace;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The kernel's IPVS as a plane. The kernel announces no changes, so each tick has another thread
 * list the services, and the servers of some: ours are repaired, those of others named.
 *
 * <p>A service is in the kernel whatever its {@link ServiceTable.Force}: IPVS sees only packets for
 * this machine's addresses, and its sync daemon needs the servers before the address comes.
 */
final class IpvsPlane implements Plane {
  private static final System.Logger LOG = System.getLogger(IpvsPlane.class.getName());

  /** Services whose servers are compared in one tick. */
  private static final int ROUND = 200;

  private final KernelIpvs kernel;
  private final OwnEntries own;
  private final KernelTable table;
  private final KernelSettings settings;
  private final Executor lister;
  private final Executor owner;
  private final EndedServers ended;
  private final ConnectionPages pages = new ConnectionPages(KernelIpvs::connections);
  private final KernelVersion version = KernelVersion.current();
  private final long tableSize;
  private final Status status;

  /** Modules that the kernel did not find since the last configuration. */
  private final Set<String> missing = new HashSet<>();

  /** Services that run on with their former scheduler, as the new one's module is missing. */
  private final Set<VirtualServer.Key> kept = new HashSet<>();

  /** Services whose turn in the comparison is still to come. */
  private final Deque<VirtualServer.Key> round = new ArrayDeque<>();

  /** Services that may have connections; these end without a packet that would be counted. */
  private final Set<VirtualServer.Key> busy = new HashSet<>();

  /** Services that were changed since the last tick. */
  private final Set<VirtualServer.Key> touched = new HashSet<>();

  /** The servers of the services that have had traffic, as they were listed last. */
  private final Map<VirtualServer.Key, List<RealCounters>> samples = new HashMap<>();

  private Map<VirtualServer.Key, Counters> totals = Map.of();
  private Set<VirtualServer.Key> changed = Set.of();
  private Set<VirtualServer.Key> foreignServices = Set.of();
  private Consumer<PlaneEvent> listener = _ -> {};
  private volatile List<PlaneWarning> warnings = List.of();
  private Labels labels = Labels.PLAIN;
  private ServiceTable lastTable = ServiceTable.empty();
  private boolean closed;
  private boolean listing;

  /** Of the last comparison, for the next tick to throw. */
  private @Nullable RuntimeException failure;

  /** Takes over what is ours; changes nothing. The plane closes the client. */
  IpvsPlane(KernelIpvs kernel, OwnEntries own, Executor lister, Executor owner) {
    this.lister = lister;
    this.owner = owner;
    this.ended = new EndedServers(KernelIpvs::connections, lister);
    this.kernel = kernel;
    this.own = own;
    this.table = new KernelTable(kernel, own, this::noteConnections);
    this.settings = new KernelSettings(kernel, own);
    this.tableSize = kernel.info().connectionTableSize();
    this.status = new Status("ipvs", "", forwards(kernel, own), List.of(), Map.of());
  }

  /** Whether the kernel has a service of ours. */
  static boolean forwards(KernelIpvs kernel, OwnEntries own) {
    return own.services().stream().anyMatch(key -> kernel.service(key).isPresent());
  }

  @Override
  public synchronized void configure(PlaneSpec spec) {
    missing.clear();
    kept.clear();
    run(() -> settings.configure(spec.settings()));
    warn();
  }

  @Override
  public synchronized void listen(Consumer<PlaneEvent> next) {
    listener = next;
  }

  @Override
  public synchronized void claim(BiPredicate<VirtualServer.Key, ServiceTable.RealKey> configured) {
    table.claim(configured);
  }

  @Override
  public synchronized void label(Labels labels) {
    this.labels = labels;
  }

  @Override
  public synchronized ApplyResult apply(ServiceTable desired) {
    List<Unsupported> beyond = unsupported(desired);
    if (!beyond.isEmpty()) {
      Unsupported u = beyond.getFirst();
      throw new PlaneException(u.service() + ": " + u.reason() + "; " + u.remedy());
    }
    lastTable = desired;
    KernelTable.Outcome outcome = ask(() -> table.apply(ended.forKernel(desired)));
    touched.addAll(outcome.done().keySet());
    settings.follow(desired, !outcome.done().isEmpty());
    warn();
    if (!outcome.refused().isEmpty()) {
      outcome.refused().forEach(this::learn);
      throw new PlaneException(IpvsTexts.refused(outcome.refused(), labels));
    }
    int added = outcome.count(KernelChange.AddService.class);
    int removed = outcome.count(KernelChange.DeleteService.class);
    return new ApplyResult(added, outcome.done().size() - added - removed, removed, List.of());
  }

  /**
   * Only an attempt shows that a scheduler's module is missing, and each one runs modprobe. A
   * service that runs with another scheduler is not given up for it.
   */
  private void learn(KernelIpvs.Refused refused) {
    if (refused.errno() == Errno.ENOENT
        && refused.change() instanceof KernelChange.AddService(KernelService service)) {
      missing.add(IpvsLimits.modules(service));
    } else if (refused.errno() == Errno.ENOENT
        && refused.change() instanceof KernelChange.EditService(KernelService service)) {
      kept.add(service.key());
    }
  }

  @Override
  public synchronized List<Unsupported> unsupported(ServiceTable desired) {
    List<Unsupported> found = new ArrayList<>();
    for (ServiceTable.Service s : desired.services()) {
      IpvsLimits.of(s, version, kept.contains(s.key()) ? Set.of() : missing).ifPresent(found::add);
    }
    return found;
  }

  @Override
  public ServiceTable.Timeouts timeouts() {
    return ask(kernel::timeouts);
  }

  @Override
  public synchronized void timeouts(ServiceTable.Timeouts timeouts) {
    run(() -> settings.change(timeouts));
  }

  @Override
  public synchronized List<ServiceCounters> counters() {
    return read(table.wanted().keySet());
  }

  @Override
  public synchronized List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    return read(services.stream().filter(table.wanted()::containsKey).toList());
  }

  /** Asks the kernel only about services that are new, or have just had their first packets. */
  @Override
  public synchronized List<ServiceCounters> sampledCounters(Set<VirtualServer.Key> services) {
    List<ServiceCounters> all = new ArrayList<>();
    for (VirtualServer.Key key : services) {
      Counters total = table.wanted().containsKey(key) ? totals.get(key) : null;
      List<RealCounters> reals = Counters.NONE.equals(total) ? List.of() : samples.get(key);
      if (total == null || reals == null) {
        all.addAll(counters(Set.of(key)));
      } else {
        all.add(new ServiceCounters(key, total, reals));
      }
    }
    return all;
  }

  private List<ServiceCounters> read(Collection<VirtualServer.Key> services) {
    if (closed) {
      return List.of();
    }
    List<ServiceCounters> all = new ArrayList<>();
    for (VirtualServer.Key key : services) {
      KernelService.Listed service = ask(() -> kernel.service(key)).orElse(null);
      if (service != null) {
        List<RealCounters> reals = countersOf(ask(() -> table.servers(key)));
        all.add(new ServiceCounters(key, service.stats().totals(), reals));
      }
    }
    return all;
  }

  /** Also finds those that a backup's sync daemon enters, of which nothing is counted. */
  private void noteConnections(VirtualServer.Key service, List<KernelServer.Listed> servers) {
    if (servers.stream().anyMatch(s -> s.active() > 0 || s.inactive() > 0)) {
      busy.add(service);
    } else if (busy.remove(service)) {
      touched.add(service); // for those who have not read it yet
    }
  }

  private static List<RealCounters> countersOf(List<KernelServer.Listed> servers) {
    return servers.reversed().stream().map(IpvsPlane::counters).toList();
  }

  private static RealCounters counters(KernelServer.Listed s) {
    return new RealCounters(
        s.server().key(), (int) s.active(), (int) s.inactive(), s.stats().totals());
  }

  @Override
  public synchronized Set<VirtualServer.Key> changedServices() {
    return changed;
  }

  @Override
  public long connectionTableSize() {
    return tableSize;
  }

  @Override
  public List<Connection> connections(int limit) {
    return ask(() -> {
      try (Stream<KernelConnection> all = KernelIpvs.connections()) {
        return all.map(KernelConnection::connection)
            .flatMap(Optional::stream)
            .limit(limit)
            .toList();
      }
    });
  }

  @Override
  public Page connections(long from, boolean templates) {
    return ask(() -> pages.page(from, templates));
  }

  @Override
  public Trace trace(Trace.Filter filter, int after) {
    throw new PlaneException(
        "the kernel's IPVS does not tell what it does with a packet: use tcpdump and"
            + " 'ipvsadm -Lnc', or the eBPF plane");
  }

  @Override
  public ServerChoice choice(ServerChoice.Packet packet) {
    throw new PlaneException(
        "the kernel's IPVS does not tell which server a client would get: 'ipvsadm -Lnc' shows"
            + " the one that it has");
  }

  @Override
  public synchronized void tick() {
    own.write();
    ended.tick(); // a tick after their server has gone, when the kernel has expired the entries
    if (ended.hasListed()) {
      var _ = apply(lastTable);
    }
    if (!listing) {
      Set<VirtualServer.Key> turn = turn();
      Set<VirtualServer.Key> withServers =
          Stream.of(turn, busy, touched).flatMap(Set::stream).collect(Collectors.toSet());
      var read = CompletableFuture.supplyAsync(() -> KernelListing.read(withServers), lister);
      listing = true;
      var _ = read.whenCompleteAsync((_, _) -> listed(read, turn), owner);
    }
    busy.retainAll(table.wanted().keySet());
    changed =
        Stream.concat(touched.stream(), busy.stream()).collect(Collectors.toUnmodifiableSet());
    touched.clear();
    RuntimeException last = failure;
    failure = null;
    if (last != null) {
      throw last;
    }
  }

  private synchronized void listed(Future<KernelListing> read, Set<VirtualServer.Key> turn) {
    listing = false;
    if (read.state() == Future.State.FAILED) {
      failure =
          new PlaneException(String.valueOf(read.exceptionNow().getMessage()), read.exceptionNow());
    } else if (!closed) {
      try {
        ask(() -> compare(read.resultNow(), turn))
            .map(PlaneEvent.Repaired::new)
            .ifPresent(listener);
      } catch (RuntimeException e) {
        failure = e;
      }
    }
  }

  /** Compares the kernel's table with ours; says what had to be repaired. */
  private Optional<String> compare(KernelListing listed, Set<VirtualServer.Key> turn) {
    Set<VirtualServer.Key> doubted = survey(listed.services());
    samples.keySet().retainAll(totals.keySet());
    listed
        .servers()
        .forEach((key, servers) -> {
          noteConnections(key, servers);
          if (!totals.getOrDefault(key, Counters.NONE).equals(Counters.NONE)) {
            samples.put(key, countersOf(servers));
          }
          if (turn.contains(key) && table.differs(key, servers)) {
            doubted.add(key);
          }
        });
    KernelTable.Outcome outcome = table.repair(doubted);
    touched.addAll(outcome.done().keySet());
    warn();
    if (!outcome.refused().isEmpty()) {
      throw new PlaneException(IpvsTexts.refused(outcome.refused(), labels));
    }
    List<KernelChange> repairs = outcome.done().values().stream().flatMap(List::stream).toList();
    return repairs.isEmpty() ? Optional.empty() : Optional.of(IpvsTexts.repaired(repairs, labels));
  }

  /** Notes traffic and the services of others; returns ours that are missing or not as wanted. */
  private Set<VirtualServer.Key> survey(Collection<KernelService.Listed> present) {
    Set<VirtualServer.Key> doubted = new LinkedHashSet<>(table.wanted().keySet());
    Map<VirtualServer.Key, Counters> now = new HashMap<>();
    Set<VirtualServer.Key> foreign = new HashSet<>();
    for (KernelService.Listed listed : present) {
      VirtualServer.Key key = listed.service().key();
      ServiceTable.Service wanted = table.wanted().get(key);
      if (wanted == null) {
        // It may be one of ours that was removed since the listing.
        if (!own.services().contains(key)
            && (foreignServices.contains(key) || kernel.service(key).isPresent())) {
          foreign.add(key);
        }
        continue;
      }
      if (listed.service().equals(KernelService.of(wanted))) {
        doubted.remove(key);
      }
      now.put(key, listed.stats().totals());
      if (!listed.stats().totals().equals(totals.getOrDefault(key, Counters.NONE))) {
        busy.add(key);
      }
    }
    totals = now;
    foreignServices = foreign;
    return doubted;
  }

  private Set<VirtualServer.Key> turn() {
    if (round.isEmpty()) {
      round.addAll(table.wanted().keySet());
    }
    Set<VirtualServer.Key> turn = new LinkedHashSet<>();
    while (turn.size() < ROUND && !round.isEmpty()) {
      turn.add(round.remove());
    }
    turn.retainAll(table.wanted().keySet());
    return turn;
  }

  private void warn() {
    List<PlaneWarning.Entry> foreign = new ArrayList<>();
    foreignServices.stream()
        .filter(key -> !table.wanted().containsKey(key))
        .forEach(key -> foreign.add(new PlaneWarning.Entry(key, null)));
    table
        .foreignServers()
        .forEach((key, all) -> all.forEach(s -> foreign.add(new PlaneWarning.Entry(key, s))));
    List<PlaneWarning> now = new ArrayList<>(settings.warnings());
    own.fault().ifPresent(now::add);
    if (!foreign.isEmpty()) {
      now.add(
          IpvsTexts.foreign(
              foreign.stream()
                  .sorted(Comparator.comparing(PlaneWarning.Entry::toString))
                  .toList()));
    }
    now.stream()
        .filter(warning -> !warnings.contains(warning))
        .forEach(warning -> LOG.log(System.Logger.Level.WARNING, warning.toString()));
    warnings = List.copyOf(now);
  }

  @Override
  public boolean behindFirewall() {
    return true;
  }

  @Override
  public Status status() {
    return status;
  }

  @Override
  public List<PlaneWarning> warnings() {
    return warnings;
  }

  /** Our services go, with all servers in them; those of others stay. */
  @Override
  public synchronized void remove() {
    lastTable = ServiceTable.empty();
    KernelTable.Outcome outcome = ask(() -> table.apply(ServiceTable.empty()));
    run(settings::giveBack);
    own.delete();
    if (!outcome.refused().isEmpty()) {
      throw new PlaneException(IpvsTexts.refused(outcome.refused(), labels));
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    pages.close();
    kernel.close();
  }

  private static <T> T ask(Supplier<T> question) {
    try {
      return question.get();
    } catch (SyscallException | UncheckedIOException e) {
      throw new PlaneException(String.valueOf(e.getMessage()), e);
    }
  }

  private static void run(Runnable order) {
    var _ =
        ask(() -> {
          order.run();
          return true;
        });
  }
}
