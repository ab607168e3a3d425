package dev.sluice.config.model.service;

import dev.sluice.config.model.check.BfdCheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.keyword.SetBy;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@code real_server ADDRESS PORT} block: one backend of a virtual server, with its weight,
 * forwarding method and health checks. Runtime overrides produce modified copies.
 *
 * @param inhibitOnFailure whether a failed server gets weight 0 instead of being removed
 * @param alpha whether the server counts as down until its first successful check
 * @param admin the state that an operator has set, or null, as for every server parsed from a file
 * @param name a display name that is not part of the server's identity, or null
 * @param replacedWeight the weight that an operator's override has replaced, or null if there is no
 *     override
 * @param lastResort whether the server, although drained, takes clients when the others have failed
 */
public record RealServer(
    InetAddress address,
    int port,
    int weight,
    Forwarding forwarding,
    Thresholds thresholds,
    boolean inhibitOnFailure,
    boolean alpha,
    List<Checker> checkers,
    @SetBy("BFD_CHECK") List<BfdCheck> bfdChecks,
    ServerNotification notification,
    @Nullable AdminState admin,
    @Nullable String name,
    @SetBy("weight") @Nullable Integer replacedWeight,
    boolean lastResort) {

  public RealServer {
    checkers = List.copyOf(checkers);
    bfdChecks = List.copyOf(bfdChecks);
  }

  /** Creates a server without a name and without runtime overrides. */
  public RealServer(
      InetAddress address,
      int port,
      int weight,
      Forwarding forwarding,
      Thresholds thresholds,
      boolean inhibitOnFailure,
      boolean alpha,
      List<Checker> checkers,
      List<BfdCheck> bfdChecks,
      ServerNotification notification) {
    this(
        address,
        port,
        weight,
        forwarding,
        thresholds,
        inhibitOnFailure,
        alpha,
        checkers,
        bfdChecks,
        notification,
        null,
        null,
        null,
        false);
  }

  /** Returns a copy with another port. */
  RealServer withPort(int otherPort) {
    return copy(otherPort, weight, replacedWeight);
  }

  /** Returns a copy with another weight. */
  public RealServer withWeight(int otherWeight) {
    return copy(port, otherWeight, replacedWeight);
  }

  /**
   * Returns a copy with a weight that an operator has set. This weight also overrides any weight
   * that the server reports about itself.
   */
  public RealServer overridden(int otherWeight) {
    boolean same = otherWeight == weight && checkers.stream().allMatch(c -> c.reporter() == null);
    return same ? this : copy(port, otherWeight, weight);
  }

  /** Returns the checks that decide whether the server is up, which are all except agent checks. */
  public List<Checker> healthChecks() {
    return checkers.stream().filter(c -> !c.isAgent()).toList();
  }

  private RealServer copy(int otherPort, int otherWeight, @Nullable Integer replaced) {
    return new RealServer(
        address,
        otherPort,
        otherWeight,
        forwarding,
        thresholds,
        inhibitOnFailure,
        alpha,
        checkers,
        bfdChecks,
        notification,
        admin,
        name,
        replaced,
        lastResort);
  }

  /** Returns a copy with another name, or without a name if the argument is null. */
  public RealServer named(@Nullable String otherName) {
    return Objects.equals(name, otherName)
        ? this
        : new RealServer(
            address,
            port,
            weight,
            forwarding,
            thresholds,
            inhibitOnFailure,
            alpha,
            checkers,
            bfdChecks,
            notification,
            admin,
            otherName,
            replacedWeight,
            lastResort);
  }

  /**
   * Returns a server at another address, with this server's settings and with its checks redirected
   * to that address. The copy has weight 1 and no name. BFD checks and script checks are not
   * copied, because they are specific to this server.
   */
  public RealServer copyForAddress(InetAddress otherAddress, int otherPort) {
    return new RealServer(
        otherAddress,
        otherPort,
        1,
        forwarding,
        thresholds,
        inhibitOnFailure,
        alpha,
        checkers.stream()
            .filter(c -> !(c instanceof Checker.Misc))
            .map(c -> c.withConnections(to -> to.moved(address, port, otherAddress, otherPort)))
            .toList(),
        List.of(),
        notification);
  }

  /** Returns a copy with another forwarding method. */
  public RealServer with(Forwarding other) {
    return new RealServer(
        address,
        port,
        weight,
        other,
        thresholds,
        inhibitOnFailure,
        alpha,
        checkers,
        bfdChecks,
        notification,
        admin,
        name,
        replacedWeight,
        lastResort);
  }

  /** Returns a copy in the given administrative state. A server in maintenance has no checks. */
  public RealServer withAdminState(AdminState wanted) {
    return withAdminState(wanted, /* staysLastResort= */ false);
  }

  /** Returns a copy in the given administrative state that may remain the last resort. */
  public RealServer withAdminState(AdminState wanted, boolean staysLastResort) {
    boolean checked = wanted != AdminState.MAINTENANCE;
    return new RealServer(
        address,
        port,
        weight,
        forwarding,
        thresholds,
        inhibitOnFailure,
        checked && alpha,
        checked ? checkers : List.of(),
        checked ? bfdChecks : List.of(),
        notification,
        wanted,
        name,
        replacedWeight,
        staysLastResort);
  }

  /**
   * The connection limits of a server.
   *
   * @param upper the number of connections above which the server gets no new ones, or 0 for no
   *     limit
   * @param lower the number of connections below which the server gets new ones again
   */
  public record Thresholds(@SetBy("uthreshold") long upper, @SetBy("lthreshold") long lower) {
    private static final Thresholds NONE = new Thresholds(0, 0);

    /** No limit. */
    public static Thresholds none() {
      return NONE;
    }
  }
}
