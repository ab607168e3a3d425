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
 * {@code real_server ADDRESS PORT}.
 *
 * @param inhibitOnFailure weight 0 instead of removal while it is down
 * @param alpha starts down until its first success
 * @param admin what an operator asked of it; null: nothing, as in every file
 * @param name for people, not part of its identity; null: it has none
 * @param replacedWeight the weight that an operator's override has replaced; null: there is none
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
    @SetBy("weight") @Nullable Integer replacedWeight) {

  public RealServer {
    checkers = List.copyOf(checkers);
    bfdChecks = List.copyOf(bfdChecks);
  }

  /** A server of a file. */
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
        null);
  }

  /** This server at another port. */
  RealServer at(int otherPort) {
    return as(otherPort, weight, replacedWeight);
  }

  /** This server with another weight. */
  public RealServer with(int otherWeight) {
    return as(port, otherWeight, replacedWeight);
  }

  /** This server with an operator's weight, which also overrides what the server reports. */
  public RealServer overridden(int otherWeight) {
    boolean same = otherWeight == weight && checkers.stream().allMatch(c -> c.reporter() == null);
    return same ? this : as(port, otherWeight, weight);
  }

  /** The checkers that decide whether it is up. */
  public List<Checker> healthChecks() {
    return checkers.stream().filter(c -> !c.isAgent()).toList();
  }

  private RealServer as(int otherPort, int otherWeight, @Nullable Integer replaced) {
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
        replaced);
  }

  /** This server with another name; null: with none. */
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
            replacedWeight);
  }

  /**
   * A server configured as this one: what checks this one, checks that one. Its BFD session is its
   * own, and a script that checks this one knows only this one. It has no name.
   */
  public RealServer like(InetAddress otherAddress, int otherPort) {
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

  /** This server as an operator wants it; in maintenance nothing checks it. */
  public RealServer in(AdminState wanted) {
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
        replacedWeight);
  }

  /**
   * How many connections it takes.
   *
   * @param upper connections above which it gets no new ones; 0: no limit
   * @param lower connections below which it gets new ones again
   */
  public record Thresholds(@SetBy("uthreshold") long upper, @SetBy("lthreshold") long lower) {
    private static final Thresholds NONE = new Thresholds(0, 0);

    /** No limit. */
    public static Thresholds none() {
      return NONE;
    }
  }
}
