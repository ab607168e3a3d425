package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.FullNatKeywords.LADDR_GROUP_NAME;
import static dev.sluice.config.read.service.FullNatKeywords.LOCAL_ADDRESS;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Suggestion;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** What the servers of one service see with full NAT: addresses of their own IP version. */
final class FullNatCompletion {
  private final FullNat ipv4;
  private final FullNat ipv6;

  FullNatCompletion(ConfigurationBuilder config, Context context, VirtualServerBuilder b) {
    Set<InetAddress> all = new LinkedHashSet<>(b.concat(LOCAL_ADDRESS));
    for (Word name : b.all(LADDR_GROUP_NAME)) {
      LocalAddressGroup group = config.localAddressGroups.get(name.text());
      if (group != null) {
        all.addAll(group.addresses);
      } else {
        context
            .diagnostics()
            .error(
                name.at(),
                "unknown-group",
                context.thereIsNo("local_address_group", name.text(), ""),
                "ignored",
                Suggestion.inFile(name.text(), config.localAddressGroups.keySet())
                    .map(near -> "did you mean '" + near + "'?")
                    .orElse("local_address ADDRESS"));
      }
    }
    List<InetAddress> four = new ArrayList<>();
    List<InetAddress> six = new ArrayList<>();
    for (InetAddress address : all) {
      (address instanceof Inet4Address ? four : six).add(address);
    }
    ipv4 = FullNatKeywords.build(b, four);
    ipv6 = FullNatKeywords.build(b, six);
  }

  /** How packets reach a server. */
  Forwarding to(InetAddress server, LbKind.Value kind) {
    return kind.method() == ForwardingMethod.FULLNAT
        ? Forwarding.by(server instanceof Inet4Address ? ipv4 : ipv6)
        : Forwarding.by(kind.method(), kind.tunnel());
  }
}
