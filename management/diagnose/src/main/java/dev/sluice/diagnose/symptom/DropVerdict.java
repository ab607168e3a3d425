package dev.sluice.diagnose.symptom;

import static dev.sluice.api.problem.ProblemCode.CLIENTS_UNANSWERED;
import static dev.sluice.api.problem.ProblemCode.FORWARDING_OFF;
import static dev.sluice.api.problem.ProblemCode.GATEWAY_UNREACHABLE;
import static dev.sluice.api.problem.ProblemCode.LOCAL_PORTS_EXHAUSTED;
import static dev.sluice.api.problem.ProblemCode.LOCAL_PORTS_LOW;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.forwarding.FullNat;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Every verdict of the eBPF plane that drops a packet, and whether an operator has to know:
 * docs/reference/metrics.md#drops-that-are-a-problem. A test compares it with {@code verdicts.def}.
 */
public enum DropVerdict {
  DENIED(Harmless.CONFIGURED),
  GUARDED(Harmless.CONFIGURED),
  LIMITED(Harmless.CONFIGURED),
  BLOCKED(Harmless.CONFIGURED),
  DEFENDED(Harmless.CONFIGURED),
  NO_CALL(Harmless.CONFIGURED),

  /** Traceroute, which monitors run all day. A loop has its own problem. */
  TTL_EXPIRED(Harmless.ROUTINE),
  /** Late packets of servers. */
  UNSOLICITED(Harmless.ROUTINE),
  WITHHELD(Harmless.ROUTINE),
  /** Also every stray segment, and never for more than a second. */
  AWAITED(Harmless.ROUTINE),

  NO_SERVER(
      Fault.of(
          "the scheduler finds no server, as each is at its limit, or the one that a hash selects has weight 0",
          "raise uthreshold (with ovf: the weights) or add servers; with sh or mh, set sh-fallback or mh-fallback")),
  REMOVED(
      Fault.of(
          "their connections belong to a server that was removed",
          "set 'lost_server reset' in the virtual_server, so that these clients connect again; drain a server before you remove it")),
  COLLISION(
      Fault.of(
          "a client has another connection from the same source port to the same real server, through another NAT service or to another port of this one",
          "give each service its own port or address on the servers, or use 'lb_kind FNAT' with one port in each service ("
              + FullNat.CAVEAT
              + ")")),
  NO_PORT(
      Fault.of(
          "full NAT has no free local port",
          "add a local_address and reload",
          LOCAL_PORTS_EXHAUSTED,
          LOCAL_PORTS_LOW)),
  UNRESOLVED(
      Fault.of(
          "this director has no route to a real server",
          "find it with 'ip route get SERVER' on this director, and add the route, also in the saved network configuration",
          CLIENTS_UNANSWERED,
          GATEWAY_UNREACHABLE)),
  NO_ROUTE(
      Fault.of(
          "this director has no route to a client or server, or IP forwarding is off",
          "find the address with 'sluice trace', and correct the route that 'ip route get' shows on this director",
          CLIENTS_UNANSWERED,
          GATEWAY_UNREACHABLE,
          FORWARDING_OFF)),
  IPSEC(
      Fault.of(
          "an IPsec policy of this director may match them, and only NAT works under a policy",
          "narrow the policy that 'ip xfrm policy' shows, bind it to an interface, or use 'lb_kind NAT'",
          CLIENTS_UNANSWERED)),
  BROKEN(
      Fault.of(
          "the plane's tables are inconsistent",
          "report this as a bug; run 'sluice switchover', then stop and start the daemon",
          CLIENTS_UNANSWERED)),

  /** Where path MTU discovery works, at least one smaller packet follows each dropped one. */
  TOO_BIG(
      Fault.of(
              "they exceed the MTU, and their senders do not switch to smaller ones",
              "let ICMP 'fragmentation needed' and 'packet too big' from the virtual address reach the senders, or raise the MTU; NAT46 and NAT64 cannot forward fragments")
          .beyond(0.6, Fault.SECONDS)),
  /** Races between processors are rare, and the hold after a takeover ends with sync_wait. */
  CONTENDED(
      Fault.of(
              "this director is still waiting for a peer's connections after a takeover, or its CPUs compete for the same table entries",
              "check connection sync with 'sluice get peers', and the CPU load of this director")
          .beyond(0.01, 60));

  /** Why drops are no problem, however many there are. */
  public enum Harmless implements Judgement {
    /** The configuration or an operator asks for them. */
    CONFIGURED,
    /** They belong to normal operation, and cost no client its connection. */
    ROUTINE
  }

  /** What the drops of a verdict mean. */
  public sealed interface Judgement {}

  /**
   * Drops that nobody has asked for.
   *
   * @param reportedAs problems that have the same cause
   * @param normalShare the part of a service's packets that normal operation may drop
   * @param seconds in how many different seconds it takes drops to make a problem
   */
  public record Fault(
      String cause, String remedy, Set<ProblemCode> reportedAs, double normalShare, int seconds)
      implements Judgement {
    /** More than the retransmissions of one connection take. */
    private static final int SECONDS = 15;

    private static Fault of(String cause, String remedy, ProblemCode... reportedAs) {
      return new Fault(cause, remedy, Set.of(reportedAs), 0, SECONDS);
    }

    private Fault beyond(double share, int longer) {
      return new Fault(cause, remedy, reportedAs, share, longer);
    }
  }

  private static final Map<String, DropVerdict> BY_LABEL =
      Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(DropVerdict::label, v -> v));

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  private final Judgement judgement;

  DropVerdict(Judgement judgement) {
    this.judgement = judgement;
  }

  /** The verdict with this label; null: there is none. */
  public static @Nullable DropVerdict named(String label) {
    return BY_LABEL.get(label);
  }

  /** The name in status and metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** What is wrong if its drops go on; null: nothing. */
  public @Nullable Fault fault() {
    return judgement instanceof Fault fault ? fault : null;
  }

  /** Whether it hits connections that have a server, which then seems not to answer. */
  public boolean looksLikeSilentServer() {
    return judgement instanceof Fault fault && fault.reportedAs.contains(CLIENTS_UNANSWERED);
  }
}
