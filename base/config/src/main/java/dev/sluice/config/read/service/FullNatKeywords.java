package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.LineReader;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code virtual_server}: the addresses of full NAT, and how servers learn who their client is. */
final class FullNatKeywords {
  /** Ranges are the one way in which a short text from outside can become a large service. */
  private static final int MOST_FROM_OUTSIDE = 1024;

  static final Block<Values> ROWS = Block.part();

  static final Setting<List<InetAddress>> LOCAL_ADDRESS =
      ROWS.value("local_address", new LocalAddresses(), FullNatKeywords::limited)
          .standard("a virtual address on the way to the server, else the director's own")
          .since("sluice")
          .fromOutside()
          .meaning(
              "With lb_kind FNAT: the source addresses of packets to the servers; may be"
                  + " repeated. Each supports about 36,000 connections per server.");

  static final Setting<Word> LADDR_GROUP_NAME =
      ROWS.value("laddr_group_name", Types.samples(Types.word("NAME"), List.of(), List.of()))
          .since("sluice")
          .meaning(
              "Like local_address, but takes the addresses from the named local_address_group.");

  static final Setting<ClientAddress> PROXY_PROTOCOL =
      ROWS.value(
              "proxy_protocol",
              Types.oneOf(
                  Map.of(
                      "v1", ClientAddress.PROXY_V1,
                      "v2", ClientAddress.PROXY_V2,
                      "disable", ClientAddress.HIDDEN)))
          .byDefault(ClientAddress.HIDDEN)
          .since("sluice")
          .fromOutside()
          .meaning(
              "With lb_kind FNAT: servers learn the client's address by the PROXY protocol, which"
                  + " they have to expect.");

  private static final Setting<List<Net>> PROXY_PROTOCOL_FROM =
      ROWS.value("proxy_protocol_from", new Networks())
          .standard("nobody")
          .since("sluice")
          .fromOutside()
          .meaning(
              "With proxy_protocol: clients in these networks, such as load balancers in front, send"
                  + " a PROXY header of their own, which the server gets instead; may be repeated.");

  static final Setting<Boolean> TOA =
      ROWS.value("toa", Types.optionalBool(), FullNatKeywords::toa)
          .byDefault(false)
          .since("sluice")
          .fromOutside()
          .meaning(
              "With lb_kind FNAT: servers learn the client's address by a TCP option, which the"
                  + " kernel module toa of Alibaba and DPVS reads.");

  private FullNatKeywords() {}

  /** For the servers of one IP version, with the local addresses of that version. */
  static FullNat build(Values b, List<InetAddress> addresses) {
    return addresses.isEmpty() && b.get(PROXY_PROTOCOL) == ClientAddress.HIDDEN
        ? FullNat.PLAIN
        : new FullNat(addresses, b.get(PROXY_PROTOCOL), b.concat(PROXY_PROTOCOL_FROM));
  }

  /** Whether a line overrides another way to pass the client's address. */
  static boolean isOverridden(Values b) {
    ClientAddress before = ClientAddress.HIDDEN;
    for (ClientAddress next : b.all(PROXY_PROTOCOL)) {
      if (before != ClientAddress.HIDDEN && before != next) {
        return true;
      }
      before = next;
    }
    return false;
  }

  /** It takes the place of the PROXY protocol. */
  private static Boolean toa(Values b, Boolean on, Args args) {
    if (on) {
      b.set(PROXY_PROTOCOL, ClientAddress.TOA, args.at());
    }
    return on;
  }

  private static @Nullable List<InetAddress> limited(
      Values b, List<InetAddress> addresses, Args args) {
    LineReader reader = args.context().reader();
    if (reader.isFromOutside()
        && b.concat(LOCAL_ADDRESS).size() + addresses.size() > MOST_FROM_OUTSIDE) {
      reader.refuse(
          args.at(),
          "there are more than " + MOST_FROM_OUTSIDE + " local addresses",
          "write this service into the configuration file");
      return null;
    }
    return addresses;
  }
}
