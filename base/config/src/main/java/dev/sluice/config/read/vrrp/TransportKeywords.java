package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_CHECK_UNICAST_SRC;

import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keywords of {@code vrrp_instance} for the addresses between which adverts go. */
final class TransportKeywords {
  static final Block<InstanceBuilder> ROWS = Block.part();

  static {
    ROWS.lines("unicast_peer", "ADDRESS [min_ttl N] [max_ttl N]", TransportKeywords::peer)
        .meaning("Adverts go to these routers and not to the multicast group.");
  }

  static final Setting<InetAddress> UNICAST_SRC_IP =
      ROWS.value("unicast_src_ip", Types.address(), TransportKeywords::unicast)
          .standard("the interface's first address")
          .meaning("Source address of unicast adverts.");

  static final Setting<InetAddress> MCAST_SRC_IP =
      ROWS.value("mcast_src_ip", Types.address())
          .standard("the interface's first address")
          .meaning("Source address of adverts.");

  static final Setting<InetAddress> MCAST_DST_IP =
      ROWS.value(
              "mcast_dst_ip",
              Types.samples(
                  Types.address(), List.of("224.0.0.99", "ff02::99"), List.of("10.0.0.1", "x")),
              TransportKeywords::multicast)
          .standard("vrrp_mcast_group4, vrrp_mcast_group6")
          .meaning("Multicast group of the adverts.");

  private static final Setting<Boolean> TRACK_SRC_IP =
      ROWS.flag("track_src_ip")
          .meaning("A source address that disappears is a FAULT; with sluice it always is.");

  static final Setting<Boolean> UNICAST_FAULT_NO_PEER =
      ROWS.flag("unicast_fault_no_peer")
          .meaning("Unicast without any peer is a FAULT, not multicast.");

  private static final Setting<Boolean> CHECK_UNICAST_SRC =
      ROWS.value("check_unicast_src", Types.optionalBool())
          .inherits(VRRP_CHECK_UNICAST_SRC)
          .meaning("Accept adverts from listed peers only.");

  private static final Setting<Integer> UNICAST_TTL =
      ROWS.value("unicast_ttl", Types.integer(0, 255), TransportKeywords::unicast)
          .byDefault(255)
          .meaning("TTL of unicast adverts.");

  private TransportKeywords() {}

  /** With the values that were corrected. */
  static VrrpInstance.Transport build(
      Values b, boolean ipv6, InetAddress group, List<UnicastPeer> peers) {
    return new VrrpInstance.Transport(
        ipv6,
        group,
        b.find(MCAST_SRC_IP),
        peers,
        b.find(UNICAST_SRC_IP),
        b.get(UNICAST_TTL),
        b.get(CHECK_UNICAST_SRC),
        b.get(UNICAST_FAULT_NO_PEER),
        b.get(TRACK_SRC_IP) && (b.has(UNICAST_SRC_IP) || b.has(MCAST_SRC_IP)));
  }

  private static <T> T unicast(InstanceBuilder b, T value, Args args) {
    b.unicastAt = args.at();
    return value;
  }

  private static @Nullable InetAddress multicast(Values b, InetAddress group, Args args) {
    if (group.isMulticastAddress()) {
      return group;
    }
    args.invalid(
        args.words().get(1),
        "not-multicast",
        Addresses.text(group) + " is not a multicast address",
        "");
    return null;
  }

  private static void peer(InstanceBuilder b, Args args) {
    Word word = args.tolerant().poll();
    if (word == null) {
      return;
    }
    b.unicastAt = word.at();
    InetAddress address = AddressLiterals.host(args, word);
    if (address == null) {
      args.rest();
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "unicast peer '" + word.text() + "' is not an IP address",
              "it is skipped",
              "");
      return;
    }
    int min = 0;
    int max = 255;
    Word option;
    while ((option = args.poll()) != null) {
      boolean least = option.text().equals("min_ttl");
      if (!least && !option.text().equals("max_ttl")) {
        args.diagnostics()
            .error(
                option.at(),
                "unknown-option",
                "unknown word '" + option.text() + "' for a unicast peer",
                "it is skipped",
                "min_ttl N, max_ttl N");
        continue;
      }
      Word number = args.require("a TTL");
      Long ttl = number == null ? null : Types.integer(args, number, 0, 255);
      if (ttl != null && least) {
        min = ttl.intValue();
      } else if (ttl != null) {
        max = ttl.intValue();
      }
    }
    b.peers.add(new UnicastPeer(address, min, max));
    b.peerWords.add(word);
  }
}
