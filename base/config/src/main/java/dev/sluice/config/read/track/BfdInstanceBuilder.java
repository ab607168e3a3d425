package dev.sluice.config.read.track;

import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.time.Duration;

/**
 * Declares the keywords of a {@code bfd_instance} block, collects their values, and builds the
 * {@link BfdInstance} model. The block defines a BFD session that VRRP instances and health checks
 * can track.
 */
public final class BfdInstanceBuilder extends TrackerBuilder {
  static final KeywordTable<BfdInstanceBuilder> TABLE = KeywordTable.named("bfd_instance");

  static final Setting<InetAddress> NEIGHBOR_IP =
      TABLE
          .value("neighbor_ip", ValueTypes.address())
          .alias("neighbour_ip")
          .meaning("The neighbour's address. Required.");

  static final Setting<InetAddress> SOURCE_IP =
      TABLE
          .value("source_ip", ValueTypes.address())
          .defaultText("the kernel's choice")
          .meaning(
              "The source address of the session's packets, of the same family as neighbor_ip.");

  private static final Setting<Duration> MIN_RX =
      TABLE
          .value("min_rx", ValueTypes.milliseconds(1, 4294967))
          .byDefault(Duration.ofMillis(10))
          .meaning("Minimum receive interval, in milliseconds.");

  private static final Setting<Duration> MIN_TX =
      TABLE
          .value("min_tx", ValueTypes.milliseconds(1, 4294967))
          .byDefault(Duration.ofMillis(10))
          .meaning("Minimum transmit interval, in milliseconds.");

  private static final Setting<Duration> IDLE_TX =
      TABLE
          .value("idle_tx", ValueTypes.milliseconds(1000, 4294967))
          .byDefault(Duration.ofSeconds(1))
          .meaning("Milliseconds between packets while the session is not up.");

  private static final Setting<Integer> MULTIPLIER =
      TABLE
          .value("multiplier", ValueTypes.integer(1, 255))
          .byDefault(5)
          .meaning("Missed packets after which the session is down.");

  private static final Setting<Boolean> PASSIVE =
      TABLE.flag("passive").meaning("Wait for the neighbour to start the session.");

  /**
   * RFC 5881 section 5 requires 255 for IPv6 too. keepalived's IPv6 default of 64 keeps sessions
   * with other implementations from coming up.
   */
  private static final Setting<Integer> TTL =
      TABLE
          .value("ttl", ValueTypes.integer(1, 255))
          .byDefault(255)
          .alias("hoplimit")
          .meaning("TTL of sent packets.");

  private static final Setting<Integer> MAX_HOPS =
      TABLE
          .value("max_hops", ValueTypes.integer(-1, 255))
          .byDefault(0)
          .meaning("Hops that a packet may have taken; 255: not checked.");

  static final Setting<Boolean> MULTIHOP =
      TABLE
          .value("multihop", ValueTypes.optionalBool())
          .byDefault(false)
          .since("2.4")
          .meaning("Use port 4784 instead of 3784.");

  static {
    TABLE.add(BfdAuthenticationKeywords.KEYWORDS);
  }

  private static final Setting<ValueTypes.Weight> WEIGHT =
      TABLE
          .value("weight", ValueTypes.weight(253))
          .byDefault(new ValueTypes.Weight(0, false))
          .meaning("Added to the priority; with 0, a failure puts the instance into FAULT.");

  private static final Setting<Boolean> FOR_VRRP =
      TABLE.flag("vrrp").meaning("Report the session's state to VRRP.");

  private static final Setting<Boolean> FOR_CHECKER =
      TABLE.flag("checker").meaning("Report the session's state to checkers.");

  /** Whether a BFD_CHECK refers to this session. {@link #used} covers only references from VRRP. */
  public boolean usedByChecker;

  BfdInstanceBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  @Override
  ValueTypes.Weight weight() {
    return get(WEIGHT);
  }

  BfdInstance build() {
    return new BfdInstance(
        name,
        new BfdInstance.Transport(
            get(NEIGHBOR_IP), find(SOURCE_IP), get(MULTIHOP), get(TTL), get(MAX_HOPS)),
        new BfdInstance.Timing(get(MIN_RX), get(MIN_TX), get(IDLE_TX), get(MULTIPLIER)),
        get(PASSIVE),
        new BfdInstance.Clients(
            get(FOR_VRRP) || used,
            get(FOR_CHECKER) || usedByChecker,
            weight().value(),
            weight().reverse()),
        BfdAuthenticationKeywords.build(this));
  }
}
