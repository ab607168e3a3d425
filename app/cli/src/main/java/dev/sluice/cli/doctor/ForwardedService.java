package dev.sluice.cli.doctor;

import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.SelectedService.Selector;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A virtual service, as far as the machine's settings matter to it.
 *
 * @param mark the firewall mark that its packets carry; 0: it has an address
 * @param reached by address, or there is a {@code match} line that makes the mark
 * @param byHand made by ipvsadm, not by a configuration
 * @param nat its servers' answers come through this machine
 * @param fullNat they see an address of this machine, not the clients'
 * @param localPorts at least one of them does, and so needs local ports
 */
public record ForwardedService(
    String name,
    long mark,
    boolean reached,
    boolean byHand,
    boolean nat,
    boolean fullNat,
    boolean localPorts,
    boolean ipv6,
    List<InetAddress> servers) {
  private static final Pattern MARK = Pattern.compile("fwmark (\\d+)");

  public ForwardedService {
    servers = List.copyOf(servers);
  }

  /** Those of a configuration. */
  static List<ForwardedService> of(Configuration configuration) {
    List<ForwardedService> all = new ArrayList<>();
    configuration.virtualServers().forEach(v -> all.add(of(v, v.key(), true)));
    for (SelectedService s : configuration.selectedServices()) {
      VirtualServer.Key key =
          switch (s.selector()) {
            case Selector.Mark(long mark, int ipVersion) ->
                VirtualServer.Key.ofMark(mark, ipVersion);
            case Selector.Group _ -> s.service().key();
          };
      all.add(of(s.service(), key, key.mark() == 0 || !s.matches().isEmpty()));
    }
    return all;
  }

  private static ForwardedService of(VirtualServer v, VirtualServer.Key key, boolean reached) {
    boolean nat =
        v.realServers().isEmpty()
            ? v.forwarding().method().translates()
            : v.realServers().stream().anyMatch(r -> r.forwarding().method().translates());
    boolean fullNat =
        nat
            && v.realServers().stream()
                .noneMatch(r -> r.forwarding().method() == ForwardingMethod.NAT);
    boolean localPorts =
        v.realServers().isEmpty()
            ? v.forwarding().method() == ForwardingMethod.FULLNAT
            : v.realServers().stream()
                .anyMatch(r -> r.forwarding().method() == ForwardingMethod.FULLNAT);
    return new ForwardedService(
        ObjectNames.label(v.name(), key),
        key.mark(),
        reached,
        false,
        nat,
        fullNat,
        localPorts,
        key.ipv6(),
        v.realServers().stream().map(RealServer::address).toList());
  }

  /** Those that a running daemon has from ipvsadm. */
  public static List<ForwardedService> byHand(StatusReport status) {
    List<ForwardedService> all = new ArrayList<>();
    for (StatusReport.Service s : status.services()) {
      if (s.byHand()) {
        Matcher mark = MARK.matcher(s.vip());
        boolean marked = mark.matches();
        List<InetAddress> servers =
            s.reals().stream().map(r -> InetAddress.ofLiteral(r.address())).toList();
        all.add(
            new ForwardedService(
                marked ? s.vip() : Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol(),
                marked ? Long.parseLong(mark.group(1)) : 0,
                s.state() != ServiceCondition.NEVER_REACHED,
                true,
                Set.of("NAT", "FNAT").contains(s.mode()),
                s.mode().equals("FNAT"),
                s.mode().equals("FNAT") || s.localAddresses() != null,
                servers.stream().anyMatch(a -> a.getAddress().length == 16),
                servers));
      }
    }
    return all;
  }
}
