package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.global.GarpBuilder;
import dev.sluice.config.read.track.Trackers;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_instance} while it is read; null where nothing was written. */
public final class InstanceBuilder {
  enum AuthenticationType {
    PASS,
    AH
  }

  final String name;
  final TextSpan at;

  /** In a cluster: its adverts use the interface that has the director's address. */
  boolean onDirectorInterface;

  @Nullable Word interfaceName;
  @Nullable Integer virtualRouterId;
  @Nullable TextSpan virtualRouterIdAt;
  @Nullable Boolean stateMaster;
  @Nullable TextSpan stateAt;
  @Nullable Integer priority;
  boolean priorityWritten;
  boolean virtualRouterIdFaulty;
  @Nullable Duration advertInterval;
  @Nullable TextSpan advertIntervalAt;
  @Nullable Integer version;
  final List<VirtualAddress> addresses = new ArrayList<>();
  final List<VirtualAddress> excluded = new ArrayList<>();
  final Set<String> seenAddresses = new HashSet<>();
  final List<InetAddress> repeated = new ArrayList<>();

  /** Addresses whose lines have a fault, for which keepalived leaves them out. */
  final List<VirtualAddress> disputed = new ArrayList<>();

  boolean noVirtualAddress;
  @Nullable TextSpan nopreemptAt;
  boolean nopreempt;
  Duration preemptDelay = Duration.ZERO;
  @Nullable TextSpan preemptDelayAt;
  @Nullable Integer downTimerAdverts;
  final List<UnicastPeer> peers = new ArrayList<>();
  final List<Word> peerWords = new ArrayList<>();
  @Nullable TextSpan unicastAt;
  @Nullable InetAddress unicastSource;
  @Nullable InetAddress multicastSource;
  @Nullable InetAddress multicastGroup;
  @Nullable TextSpan multicastGroupAt;
  int unicastTtl = 255;
  boolean unicastFaultNoPeer;
  @Nullable Boolean checkUnicastSource;
  @Nullable Boolean checksumAsV2;
  boolean nativeIpv6;
  boolean trackPrimary = true;
  final Trackers trackers;
  @Nullable Boolean accept;
  final GarpBuilder garp = new GarpBuilder();
  @Nullable Boolean lowerPrioNoAdvert;
  @Nullable Boolean higherPrioSendAdvert;
  @Nullable Boolean skipCheckAdvAddr;
  @Nullable Boolean strict;
  @Nullable AuthenticationType authType;
  @Nullable String authPassword;
  @Nullable TextSpan authAt;
  final NotifyBuilder notify = new NotifyBuilder();
  @Nullable Boolean notifyPriorityChanges;
  @Nullable Boolean smtpAlert;
  final List<RouteSpec> routes = new ArrayList<>();
  final List<RuleSpec> rules = new ArrayList<>();
  VmacLine.@Nullable Value vmac;
  VmacLine.@Nullable Value ipvlan;
  @Nullable TextSpan vmacAt;
  boolean useVmacAddress;
  boolean transmitOnBase;
  @Nullable TextSpan transmitOnBaseAt;
  @Nullable String vrf;
  boolean promoteSecondaries;
  boolean trackSource;
  boolean neverOldChecksum;
  boolean oldChecksum;
  @Nullable Boolean fastRelease;
  boolean fastFailover;
  boolean nopreemptStrict;
  @Nullable Boolean trackQuorum;
  @Nullable Boolean ownerIgnoreAdverts;
  @Nullable TextSpan ownerIgnoreAdvertsAt;
  int timerExpired;
  @Nullable TextSpan timerExpiredAt;
  @Nullable Integer garpExtra;
  @Nullable Integer vipLease;
  long receiveBuffer;
  boolean linkbeatPolling;
  @Nullable HmacBuilder hmac;
  @Nullable String syncDaemonInterface;
  @Nullable TextSpan hmacAt;

  InstanceBuilder(ConfigurationBuilder config, String name, TextSpan at) {
    this.trackers = new Trackers(config, name);
    this.name = name;
    this.at = at;
  }

  /** Whether the group of a sync group or the instance itself decides, IPv6 or not. */
  boolean ipv6() {
    if (!addresses.isEmpty()) {
      return addresses.get(0).address() instanceof java.net.Inet6Address;
    }
    if (unicastSource != null) {
      return unicastSource instanceof java.net.Inet6Address;
    }
    if (!peers.isEmpty()) {
      return peers.get(0).address() instanceof java.net.Inet6Address;
    }
    return nativeIpv6;
  }
}
