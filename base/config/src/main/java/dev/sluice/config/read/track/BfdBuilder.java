package dev.sluice.config.read.track;

import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.time.Duration;

/** {@code bfd_instance} while it is read, and its table. */
public final class BfdBuilder extends TrackerBuilder {
  static final Block<BfdBuilder> TABLE = Block.named("bfd_instance");

  static final Setting<InetAddress> NEIGHBOR_IP =
      TABLE
          .value("neighbor_ip", Types.address())
          .alias("neighbour_ip")
          .meaning("The neighbour's address. Required.");

  static final Setting<InetAddress> SOURCE_IP =
      TABLE
          .value("source_ip", Types.address())
          .standard("the kernel's choice")
          .meaning("Our address, of the same family.");

  private static final Setting<Duration> MIN_RX =
      TABLE
          .value("min_rx", Types.milliseconds(1, 4294967))
          .byDefault(Duration.ofMillis(10))
          .meaning("Minimum receive interval, in milliseconds.");

  private static final Setting<Duration> MIN_TX =
      TABLE
          .value("min_tx", Types.milliseconds(1, 4294967))
          .byDefault(Duration.ofMillis(10))
          .meaning("Minimum transmit interval, in milliseconds.");

  private static final Setting<Duration> IDLE_TX =
      TABLE
          .value("idle_tx", Types.milliseconds(1000, 4294967))
          .byDefault(Duration.ofSeconds(1))
          .meaning("Milliseconds between packets while the session is not up.");

  private static final Setting<Integer> MULTIPLIER =
      TABLE
          .value("multiplier", Types.integer(1, 255))
          .byDefault(5)
          .meaning("Missed packets after which the session is down.");

  private static final Setting<Boolean> PASSIVE =
      TABLE.flag("passive").meaning("Wait for the neighbour to start the session.");

  /** RFC 5881 5 wants 255 of IPv6 too, where keepalived's 64 keeps others from coming up. */
  private static final Setting<Integer> TTL =
      TABLE
          .value("ttl", Types.integer(1, 255))
          .byDefault(255)
          .alias("hoplimit")
          .meaning("TTL of sent packets.");

  private static final Setting<Integer> MAX_HOPS =
      TABLE
          .value("max_hops", Types.integer(-1, 255))
          .byDefault(0)
          .meaning("Hops that a packet may have taken; 255: not checked.");

  static final Setting<Boolean> MULTIHOP =
      TABLE
          .value("multihop", Types.optionalBool())
          .byDefault(false)
          .since("2.4")
          .meaning("Use port 4784 instead of 3784.");

  static {
    TABLE.add(BfdAuthenticationKeywords.ROWS);
  }

  private static final Setting<Types.Weight> WEIGHT =
      TABLE
          .value("weight", Types.weight(253))
          .byDefault(new Types.Weight(0, false))
          .meaning("Added to the priority; with 0, a failure puts the instance into FAULT.");

  private static final Setting<Boolean> FOR_VRRP =
      TABLE.flag("vrrp").meaning("Report the session's state to VRRP.");

  private static final Setting<Boolean> FOR_CHECKER =
      TABLE.flag("checker").meaning("Report the session's state to checkers.");

  /** {@link #used} stands for VRRP alone. */
  public boolean usedByChecker;

  BfdBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  @Override
  Types.Weight weight() {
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
