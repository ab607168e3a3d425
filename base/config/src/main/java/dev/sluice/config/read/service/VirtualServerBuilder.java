package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.read.check.CheckSettings;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.BlockLines;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code virtual_server} while it is read; null where nothing was written. */
public final class VirtualServerBuilder {
  /** The address, mark or group that names the service. */
  sealed interface Head {
    record Address(InetAddress address, int port) implements Head {}

    record Mark(long mark) implements Head {}

    record Group(String name) implements Head {}
  }

  final Head head;
  final TextSpan at;
  @Nullable String scheduler;
  public @Nullable ForwardingMethod method;
  public @Nullable Protocol protocol;
  @Nullable TextSpan protocolAt;
  Duration persistenceTimeout = Duration.ZERO;
  boolean ops;
  boolean omega;
  @Nullable Boolean autoCheck;
  boolean haSuspend;
  int quorum = 1;
  @Nullable TextSpan quorumAt;
  int hysteresis;
  @Nullable ScriptCommand quorumUp;
  @Nullable ScriptCommand quorumDown;
  @Nullable Word sorryAt;
  @Nullable InetAddress sorryAddress;
  int sorryPort;
  boolean sorryInhibit;
  @Nullable ForwardingMethod sorryMethod;
  final List<InetAddress> localAddresses = new ArrayList<>();
  final List<Word> localAddressGroups = new ArrayList<>();
  final List<Word> allowGroups = new ArrayList<>();
  final List<Word> denyGroups = new ArrayList<>();
  boolean toaOff;

  public ClientAddress tells = ClientAddress.HIDDEN;
  @Nullable TextSpan tellsAt;

  /** What an earlier line said, which the last one overrides. */
  @Nullable ClientAddress toldOtherwise;

  final List<ConnectionLimits.Net> trusted = new ArrayList<>();

  /** Made when the service is completed. */
  @Nullable FullNatCompletion fullNat;

  int weight = 1;
  boolean inhibitOnFailure;
  Tunnel tunnel = Tunnel.ipip();
  Tunnel sorryTunnel = Tunnel.ipip();
  int persistenceMask;
  @Nullable String persistenceEngine;
  @Nullable TextSpan opsAt;
  final List<String> schedulerFlags = new ArrayList<>();
  boolean hashed;
  int family;
  @Nullable Boolean smtpAlert;
  @Nullable String snmpName;
  @Nullable String name;
  @Nullable TextSpan haSuspendAt;
  public @Nullable CheckSettings checkSettings;
  public boolean throughVip;
  public @Nullable TextSpan throughVipAt;
  Duration slowStart = Duration.ZERO;
  PoolPolicy.@Nullable FailOpen failOpen;
  int passive;
  boolean redispatch;
  @Nullable TextSpan redispatchAt;
  int timeoutTcp;
  int timeoutTcpFin;
  int timeoutUdp;
  int newConnections;
  int drainIdle = ConnectionLimits.Drain.STANDARD.idleSeconds();
  boolean drainUdp;
  ConnectionLimits.SynProxy synProxy = ConnectionLimits.SynProxy.OFF;
  @Nullable TextSpan synProxyAt;
  ConnectionLimits.LostServer lostServer = ConnectionLimits.LostServer.STANDARD;
  final List<ConnectionLimits.Net> allow = new ArrayList<>();
  final List<ConnectionLimits.Net> deny = new ArrayList<>();
  final List<MarkMatch> matches = new ArrayList<>();
  final List<RealServerBuilder> reals = new ArrayList<>();

  /** The lines of this service, where they do not depend on others. */
  @Nullable BlockLines lines;

  /** The equal service of an earlier load; then nothing else of this builder is set. */
  UnchangedServices.@Nullable Known known;

  /** The finished service. */
  @Nullable VirtualServer server;

  /** The same, where no message was due. */
  @Nullable VirtualServer completed;

  boolean unchecked;
  boolean unremarkable;

  VirtualServerBuilder(Head head, TextSpan at) {
    this.head = head;
    this.at = at;
  }

  /** Options that its checks inherit; made when the first one is written. */
  public CheckSettings checkSettings() {
    if (checkSettings == null) {
      checkSettings = new CheckSettings();
    }
    return checkSettings;
  }

  /** Whether it is complete without scripts, groups and trackers, which are judged at each load. */
  boolean standsAlone() {
    if (!(head instanceof Head.Address)
        || quorumUp != null
        || quorumDown != null
        || !localAddressGroups.isEmpty()
        || !allowGroups.isEmpty()
        || !denyGroups.isEmpty()) {
      return false;
    }
    for (RealServerBuilder real : reals) {
      if (!real.standsAlone()) {
        return false;
      }
    }
    return true;
  }

  boolean isRedispatchWritten() {
    return known != null ? known.redispatchWritten() : redispatchAt != null;
  }

  /** With {@code fo} the other servers may be unfit for clients, so only a verdict may move any. */
  boolean hasStandbys() {
    return "fo".equals(scheduler);
  }

  /** A service by firewall mark needs no protocol. */
  boolean carriesTcp() {
    return protocol == null || protocol == Protocol.TCP;
  }

  /** keepalived's way to name it in messages. */
  String label() {
    if (known != null) {
      return known.server().key().toString();
    }
    return switch (head) {
      case Head.Address(InetAddress address, int port) ->
          protocol == null
              ? Addresses.endpoint(address, port)
              : new VirtualServer.Key(address, port, protocol).toString();
      case Head.Mark(long mark) -> "fwmark " + mark;
      case Head.Group(String name) -> "group " + name;
    };
  }
}
