package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import java.util.Map;
import java.util.TreeMap;

/** How servers that see an address of the director learn who their client is. */
final class ClientAddresses {
  private ClientAddresses() {}

  /** The keywords of a virtual_server for it. */
  static void rows(Block<VirtualServerBuilder> table) {
    table
        .rowAt(
            "proxy_protocol",
            Types.oneOf(
                new TreeMap<>(
                    Map.of(
                        "v1", ClientAddress.PROXY_V1,
                        "v2", ClientAddress.PROXY_V2,
                        "disable", ClientAddress.HIDDEN))),
            (b, v, a) -> set(b, v, a.at()))
        .since("sluice")
        .standard("disable")
        .fromOutside()
        .meaning(
            "With lb_kind FNAT: servers learn the client's address by the PROXY protocol, which"
                + " they have to expect.");
    table
        .row("proxy_protocol_from", new Networks(), (b, v) -> b.trusted.addAll(v))
        .since("sluice")
        .standard("nobody")
        .fromOutside()
        .meaning(
            "With proxy_protocol: clients in these networks, such as load balancers in front, send"
                + " a PROXY header of their own, which the server gets instead; may be repeated.");
    table
        .rowAt(
            "toa",
            Types.optionalBool(),
            (b, on, a) -> {
              b.toaOff = !on;
              if (on) {
                set(b, ClientAddress.TOA, a.at());
              }
            })
        .since("sluice")
        .standard("off")
        .fromOutside()
        .meaning(
            "With lb_kind FNAT: servers learn the client's address by a TCP option, which the"
                + " kernel module toa of Alibaba and DPVS reads.");
  }

  private static void set(VirtualServerBuilder b, ClientAddress tells, TextSpan at) {
    if (b.tells != ClientAddress.HIDDEN && b.tells != tells) {
      b.toldOtherwise = b.tells;
    }
    b.tells = tells;
    b.tellsAt = at;
  }
}
