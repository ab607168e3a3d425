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
 * The verdicts with which the eBPF data plane drops a packet, each classified as {@link Harmless}
 * or as a {@link Fault} that an operator has to know about. {@code PacketDropWatch} uses the
 * classification to raise problems; see docs/reference/metrics.md#drops-that-are-a-problem.
 *
 * <p>The constants' names in lower case are the labels in status and metrics. A test compares them
 * with {@code verdicts.def}.
 */
public enum DropVerdict {
  DENIED(Harmless.CONFIGURED),
  GUARDED(Harmless.CONFIGURED),
  LIMITED(Harmless.CONFIGURED),
  BLOCKED(Harmless.CONFIGURED),
  DEFENDED(Harmless.CONFIGURED),
  NO_CALL(Harmless.CONFIGURED),

  /**
   * Usually caused by traceroute, which monitoring tools run all day. A forwarding loop is reported
   * as a separate problem.
   */
  TTL_EXPIRED(Harmless.ROUTINE),
  /** Packets from servers that arrive after their connection has ended. */
  UNSOLICITED(Harmless.ROUTINE),
  WITHHELD(Harmless.ROUTINE),
  /** This verdict also counts every stray segment, and the wait never lasts more than a second. */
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
          .withThresholds(0.6, Fault.DEFAULT_SECONDS)),
  /**
   * A few of these drops are normal: races between CPUs are rare, and the wait for a peer's
   * connections after a takeover ends after {@code sync_wait}.
   */
  CONTENDED(
      Fault.of(
              "this director is still waiting for a peer's connections after a takeover, or its CPUs compete for the same table entries",
              "check connection sync with 'sluice get peers', and the CPU load of this director")
          .withThresholds(0.01, 60));

  /** The reason why a verdict's drops are not a problem, however many there are. */
  public enum Harmless implements Classification {
    /** The configuration or an operator asks for these drops. */
    CONFIGURED,
    /** These drops belong to normal operation, and cost no client its connection. */
    ROUTINE
  }

  /** What the drops of a verdict mean. */
  public sealed interface Classification {}

  /**
   * Drops that nobody has asked for.
   *
   * @param reportedAs other problems that report the same cause
   * @param normalShare the fraction of a service's packets that normal operation may drop
   * @param seconds the number of different seconds with drops after which they are a problem
   */
  public record Fault(
      String cause, String remedy, Set<ProblemCode> reportedAs, double normalShare, int seconds)
      implements Classification {
    /**
     * The default number of seconds with drops. The retransmissions of a single connection stay
     * below it.
     */
    private static final int DEFAULT_SECONDS = 15;

    private static Fault of(String cause, String remedy, ProblemCode... reportedAs) {
      return new Fault(cause, remedy, Set.of(reportedAs), 0, DEFAULT_SECONDS);
    }

    private Fault withThresholds(double share, int longer) {
      return new Fault(cause, remedy, reportedAs, share, longer);
    }
  }

  private static final Map<String, DropVerdict> BY_LABEL =
      Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(DropVerdict::label, v -> v));

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  private final Classification classification;

  DropVerdict(Classification classification) {
    this.classification = classification;
  }

  /** Returns the verdict with this label, or null if there is none. */
  public static @Nullable DropVerdict named(String label) {
    return BY_LABEL.get(label);
  }

  /** Returns the verdict's name in status and metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the fault that lasting drops with this verdict indicate, or null if they are harmless.
   */
  public @Nullable Fault fault() {
    return classification instanceof Fault fault ? fault : null;
  }

  /**
   * Returns whether this verdict drops packets of connections that already have a server, so that
   * the server appears not to answer.
   */
  public boolean mimicsSilentServer() {
    return classification instanceof Fault fault && fault.reportedAs.contains(CLIENTS_UNANSWERED);
  }
}
