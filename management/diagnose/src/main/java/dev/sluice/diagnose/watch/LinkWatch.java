package dev.sluice.diagnose.watch;

import dev.sluice.diagnose.symptom.LinkProbe;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Probes the links now and then, and soon after a change, on a thread of its own: an answer may
 * take a second. Called on the core thread, and reports there.
 */
final class LinkWatch {
  private static final System.Logger LOG = System.getLogger(LinkWatch.class.getName());
  private static final long PERIOD_NANOS = 30_000_000_000L;

  /** Interval while there is a fault, so that its end is noticed soon. */
  private static final long SHORT_PERIOD_NANOS = 5_000_000_000L;

  private final Executor core;
  private final Supplier<Set<InetAddress>> heldAddresses;
  private final Consumer<LinkProbe.Answer> listener;
  private final Consumer<InetAddress> freed;
  private final LinkProbe look = new LinkProbe();
  private LinkProbe.Question last = new LinkProbe.Question(Set.of(), Set.of(), Set.of());
  private ServiceTable lastTable = ServiceTable.empty();
  private long lookedAt;
  private long period = PERIOD_NANOS;
  private boolean looking;

  /** Virtual addresses that others claimed at the last probe. */
  private Set<InetAddress> taken = Set.of();

  /**
   * Creates it, without a probe.
   *
   * @param heldAddresses the virtual addresses that are on this machine at the moment
   * @param freed gets a virtual address that others no longer claim: their answers may still be in
   *     the tables of clients and routers
   */
  LinkWatch(
      Executor core,
      Supplier<Set<InetAddress>> heldAddresses,
      Consumer<LinkProbe.Answer> listener,
      Consumer<InetAddress> freed) {
    this.core = core;
    this.heldAddresses = heldAddresses;
    this.listener = listener;
    this.freed = freed;
  }

  /**
   * Begins a probe when one is due, or when the question differs from the last one.
   *
   * @param table the table for the plane
   * @param routers other VRRP routers that may have them, too
   */
  @SuppressWarnings("ReferenceEquality") // comparing ten thousand servers would take longer
  void tick(ServiceTable table, Set<InetAddress> routers, long now) {
    Set<InetAddress> held = heldAddresses.get();
    boolean due = now - lookedAt >= period;
    // A new router may just have taken an address of ours.
    boolean news = !last.routers().containsAll(routers);
    if (looking || (!due && !news && table == lastTable && held.equals(last.vips()))) {
      return;
    }
    LinkProbe.Question question =
        table.hasSameRoutes(lastTable)
            ? new LinkProbe.Question(last.direct(), last.servers(), held, routers)
            : ClientSymptoms.question(table, held, routers);
    lastTable = table;
    if (!due && question.equals(last)) {
      return;
    }
    lookedAt = now;
    last = question;
    var _ = Thread.ofPlatform().name("sluice-links").daemon().start(() -> look(question));
    looking = true;
  }

  private void look(LinkProbe.Question question) {
    LinkProbe.Answer answer = null;
    try {
      answer = look.look(question);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe the links: {0}", e.getMessage());
    } finally {
      // After an error, too: else this was the last probe.
      LinkProbe.Answer seen = answer;
      core.execute(() -> looked(seen));
    }
  }

  private void looked(LinkProbe.@Nullable Answer seen) {
    looking = false;
    if (seen == null) {
      return; // a probe that failed does not show that a fault is over
    }
    if (!heldAddresses.get().containsAll(last.vips())) {
      return; // an address has moved during the probe, so its new master may have answered
    }
    // An answer may get lost, so the end of a claim is checked again soon.
    period =
        taken.isEmpty() && seen.taken().isEmpty() && seen.returning().isEmpty()
            ? PERIOD_NANOS
            : SHORT_PERIOD_NANOS;
    Set<InetAddress> before = taken;
    taken = seen.taken().stream().map(Symptom.AddressTaken::vip).collect(Collectors.toSet());
    before.stream().filter(vip -> !taken.contains(vip)).forEach(freed);
    listener.accept(seen);
  }
}
