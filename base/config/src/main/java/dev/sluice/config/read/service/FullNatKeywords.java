package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigPreprocessor;
import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code virtual_server} for full NAT, and builds their model. They set
 * the source addresses toward the real servers, and whether the client's address is passed on by
 * the PROXY protocol or the TCP option TOA.
 */
final class FullNatKeywords {
  /**
   * Limits the local addresses of a service that does not come from the configuration file. Address
   * ranges are the only way in which a short external text can become a large service.
   */
  private static final int MAX_EXTERNAL_LOCAL_ADDRESSES = 1024;

  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static final Setting<List<InetAddress>> LOCAL_ADDRESS =
      KEYWORDS
          .value("local_address", new LocalAddressListType(), FullNatKeywords::enforceAddressLimit)
          .defaultText("a virtual address on the way to the server, else the director's own")
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "With lb_kind FNAT: the source addresses of packets to the servers; may be"
                  + " repeated. Each supports about 36,000 connections per server.");

  static final Setting<ConfigToken> LADDR_GROUP_NAME =
      KEYWORDS
          .value(
              "laddr_group_name",
              ValueTypes.withExamples(ValueTypes.token("NAME"), List.of(), List.of()))
          .since("sluice")
          .meaning(
              "Like local_address, but takes the addresses from the named local_address_group.");

  static final Setting<ClientAddress> PROXY_PROTOCOL =
      KEYWORDS
          .value(
              "proxy_protocol",
              ValueTypes.oneOf(
                  Map.of(
                      "v1", ClientAddress.PROXY_V1,
                      "v2", ClientAddress.PROXY_V2,
                      "disable", ClientAddress.HIDDEN)))
          .byDefault(ClientAddress.HIDDEN)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "With lb_kind FNAT: servers learn the client's address by the PROXY protocol, which"
                  + " they have to expect.");

  private static final Setting<List<Net>> PROXY_PROTOCOL_FROM =
      KEYWORDS
          .value("proxy_protocol_from", new NetworkListType())
          .defaultText("nobody")
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "With proxy_protocol: clients in these networks, such as load balancers in front, send"
                  + " a PROXY header of their own, which the server gets instead; may be repeated.");

  static final Setting<Boolean> TOA =
      KEYWORDS
          .value("toa", ValueTypes.optionalBool(), FullNatKeywords::applyToa)
          .byDefault(false)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "With lb_kind FNAT: servers learn the client's address by a TCP option, which the"
                  + " kernel module toa of Alibaba and DPVS reads.");

  private FullNatKeywords() {}

  /**
   * Builds the settings for the real servers of one IP version, from the local addresses of that
   * version.
   */
  static FullNat build(ParsedValues b, List<InetAddress> addresses) {
    return addresses.isEmpty() && b.get(PROXY_PROTOCOL) == ClientAddress.HIDDEN
        ? FullNat.PLAIN
        : new FullNat(addresses, b.get(PROXY_PROTOCOL), b.concat(PROXY_PROTOCOL_FROM));
  }

  /**
   * Returns whether a {@code proxy_protocol} or {@code toa} line overrides an earlier line that
   * chose another way to pass the client's address.
   */
  static boolean isOverridden(ParsedValues b) {
    ClientAddress before = ClientAddress.HIDDEN;
    for (ClientAddress next : b.all(PROXY_PROTOCOL)) {
      if (before != ClientAddress.HIDDEN && before != next) {
        return true;
      }
      before = next;
    }
    return false;
  }

  /**
   * Applies a {@code toa} line. TOA is stored as a value of {@code proxy_protocol}, because the two
   * exclude each other.
   */
  private static Boolean applyToa(ParsedValues b, Boolean on, LineArguments args) {
    if (on) {
      b.set(PROXY_PROTOCOL, ClientAddress.TOA, args.at());
    }
    return on;
  }

  private static @Nullable List<InetAddress> enforceAddressLimit(
      ParsedValues b, List<InetAddress> addresses, LineArguments args) {
    ConfigPreprocessor reader = args.context().reader();
    if (reader.isUntrusted()
        && b.concat(LOCAL_ADDRESS).size() + addresses.size() > MAX_EXTERNAL_LOCAL_ADDRESSES) {
      reader.refuse(
          args.at(),
          "there are more than " + MAX_EXTERNAL_LOCAL_ADDRESSES + " local addresses",
          "write this service into the configuration file");
      return null;
    }
    return addresses;
  }
}
