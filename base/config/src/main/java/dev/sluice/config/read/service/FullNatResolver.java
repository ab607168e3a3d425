package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.FullNatKeywords.LADDR_GROUP_NAME;
import static dev.sluice.config.read.service.FullNatKeywords.LOCAL_ADDRESS;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.SpellingSuggestions;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Resolves the full NAT settings of one virtual server. It collects the local addresses (the source
 * addresses toward the real servers) from {@code local_address} and {@code laddr_group_name}, and
 * gives each real server those of its own IP version.
 */
final class FullNatResolver {
  private final FullNat ipv4;
  private final FullNat ipv6;

  FullNatResolver(ConfigurationBuilder config, ParseContext context, VirtualServerBuilder b) {
    Set<InetAddress> all = new LinkedHashSet<>(b.concat(LOCAL_ADDRESS));
    for (ConfigToken name : b.all(LADDR_GROUP_NAME)) {
      LocalAddressGroup group = config.localAddressGroups.get(name.text());
      if (group != null) {
        all.addAll(group.addresses);
      } else {
        context
            .diagnostics()
            .error(
                name.at(),
                "unknown-group",
                context.describeMissingBlock("local_address_group", name.text(), ""),
                "ignored",
                SpellingSuggestions.forConfigKeyword(
                        name.text(), config.localAddressGroups.keySet())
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

  /** Returns the forwarding settings for a real server with this address and {@code lb_kind}. */
  Forwarding forwardingTo(InetAddress server, ForwardingMethodType.Value kind) {
    return kind.method() == ForwardingMethod.FULLNAT
        ? Forwarding.by(server instanceof Inet4Address ? ipv4 : ipv6)
        : Forwarding.by(kind.method(), kind.tunnel());
  }
}
