package dev.sluice.lvs.pool;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Lost;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes the plane's part of a pool: the service with its settings, and the servers that take
 * traffic with their weights.
 *
 * <p>A server that is not alive is absent, or there with weight 0 and as lost under {@code
 * inhibit_on_failure}, or while it refuses under {@code lost_server graceful}. While the sorry
 * server is in, that holds for every real server. One that an operator has taken out stays with
 * weight 0, whatever its checks say, and so does one that has drained itself or is on probation.
 */
final class DesiredService {
  private DesiredService() {}

  static ServiceTable.Service of(VirtualServer config, List<Member> members, Quorum quorum) {
    List<Real> reals = reals(config, members, quorum);
    // With alpha, a server may have connections from a peer before its first check has ended.
    // A datagram is not repeated, so another server is better for it than a wait.
    boolean unchecked =
        config.key().protocol() != Protocol.UDP
            && members.stream().anyMatch(m -> !m.alive() && !m.failed() && !m.waiting());
    return new ServiceTable.Service(
        config.key(),
        ServiceTable.Scheduling.of(config.scheduling().scheduler(), config.scheduling().flags()),
        persistence(config),
        features(config, reals.stream().anyMatch(r -> r.weight() > 0), unchecked, members),
        reals);
  }

  /** Not with {@code fo}: two servers would have clients, where there is to be one. */
  static boolean letsFinish(VirtualServer config) {
    return config.limits().lostServer() == ConnectionLimits.LostServer.GRACEFUL
        && !config.hasStandbys();
  }

  private static List<Real> reals(VirtualServer config, List<Member> members, Quorum quorum) {
    var reals = new ArrayList<Real>();
    VirtualServer.SorryServer sorry = config.pool().sorryServer();
    RealKey sorryKey = Quorum.sorryServer(config);
    boolean sorryPlaced = false;
    int scale = scale(members);
    boolean drained = members.stream().anyMatch(m -> m.config().admin() != null || m.waiting());
    for (Member m : members) {
      boolean isSorry = m.key().equals(sorryKey);
      // A sorry server that is also one of the real servers has one entry, which stays.
      Real real =
          sorry != null && isSorry && quorum.sorry() != null
              ? real(m.key(), 1, sorry)
              : real(config, drained, m, quorum, scale);
      if (real != null && real.lost() == Lost.DRAINED && config.keepsFlowsInDrain()) {
        real = real.as(Lost.DRAINED_WITH_FLOWS);
      } else if (real != null && real.lost() == Lost.DRAINED && losesSessions(config, m)) {
        real = real.as(Lost.DRAINED_WITHOUT_SESSIONS);
      }
      if (real != null) {
        reals.add(real);
        sorryPlaced |= isSorry;
      }
    }
    if (sorry != null && sorryKey != null && !sorryPlaced) {
      if (quorum.sorry() != null) {
        reals.add(real(sorryKey, 1, sorry));
      } else if (config.pool().sorryServerInhibit()) {
        // The sorry server's clients shall be served again.
        reals.add(real(sorryKey, 0, sorry).asLost());
      }
    }
    return reals;
  }

  /** In maintenance, no check would notice that the server is switched off. */
  private static boolean losesSessions(VirtualServer config, Member m) {
    return !config.scheduling().persistenceTimeout().isZero()
        && (m.failed() || m.config().admin() == AdminState.MAINTENANCE);
  }

  private static Real real(RealKey key, int weight, VirtualServer.SorryServer sorry) {
    Forwarding way = sorry.forwarding();
    return new Real(key, weight, way.method(), 0, 0, way.tunnel(), way.fullNat(), Lost.NO);
  }

  /**
   * Null: it is not in the table.
   *
   * @param drained whether an operator drains one of the service's servers
   */
  private static @Nullable Real real(
      VirtualServer config, boolean drained, Member m, Quorum quorum, int scale) {
    boolean reserve = quorum.reserves(config, m);
    AdminState admin = m.config().admin();
    if (admin == AdminState.LEFT) {
      return null;
    }
    // Applications fail their check on purpose while they shut down, and finish what they have.
    if (admin != null && m.unusable() == null) {
      return real(m, 0).as(admin == AdminState.ENDED ? Lost.ENDED : Lost.DRAINED);
    }
    if (m.use() == NodeChoice.Use.CHOSEN && !reserve) {
      return real(m, m.config().weight());
    }
    boolean withdrawn = quorum.failOpen() ? m.withdrawn() : m.drainsItself();
    if ((m.waiting() || withdrawn || m.use() == NodeChoice.Use.AVOIDED || m.lacksProxy())
        && m.unusable() == null) {
      return real(m, 0).as(Lost.DRAINED);
    }
    if (reserve && m.alive()) {
      // It keeps the clients that it has, and those that come over from its own site.
      return real(m, 0).as(Lost.DRAINED);
    }
    if (quorum.failOpen() && !reserve && admin == null && m.unusable() == null) {
      return real(m, scaled(m, m.alive() ? m.effectiveWeight() : m.config().weight(), scale));
    }
    if (m.alive() && quorum.sorry() == null) {
      return real(m, scaled(m, m.effectiveWeight(), scale));
    }
    if (m.alive() && drained) {
      // The sorry server is in because of an operator, who wants no connection to end.
      return real(m, 0).as(Lost.DRAINED);
    }
    if (!m.config().inhibitOnFailure() && !(letsFinish(config) && m.refuses())) {
      return null;
    }
    // A server that was not checked yet may have clients of the previous daemon.
    return m.failed() ? real(m, 0).asLost() : real(m, 0);
  }

  /** A server's entry with any weight. */
  static Real real(Member m, int weight) {
    return new Real(
        m.key(),
        weight,
        m.config().forwarding().method(),
        m.config().thresholds().upper(),
        m.config().thresholds().lower(),
        m.config().forwarding().tunnel(),
        m.config().forwarding().fullNat(),
        Lost.NO);
  }

  /** The factor of all weights while one grows, so that there is a tenth of weight 1. */
  private static int scale(List<Member> members) {
    if (members.stream().noneMatch(Member::growing)) {
      return 1;
    }
    boolean room =
        members.stream().allMatch(m -> m.effectiveWeight() <= Integer.MAX_VALUE / Member.WHOLE);
    return room ? Member.WHOLE : 1;
  }

  private static int scaled(Member m, int weight, int scale) {
    long whole = (long) weight * scale;
    long part = m.growing() ? Math.max(1, whole * m.tenths() / Member.WHOLE) : whole;
    return weight == 0 ? 0 : Math.clamp(part, 0, Integer.MAX_VALUE);
  }

  private static ServiceTable.Persistence persistence(VirtualServer config) {
    long seconds = config.scheduling().persistenceTimeout().toSeconds();
    int bits = config.address().getAddress().length * 8;
    int written = config.scheduling().persistenceMask();
    return seconds == 0
        ? ServiceTable.Persistence.NONE
        : new ServiceTable.Persistence(seconds, written == 0 ? bits : written);
  }

  /**
   * The options.
   *
   * @param serves whether new clients find a server. If not, those of a dead one are not reset:
   *     they would gain nothing, and may go on when it comes back. Perhaps only this director's
   *     cable is out.
   * @param unchecked a server is missing only for lack of a check, so they are not reset either
   */
  private static ServiceTable.Features features(
      VirtualServer config, boolean serves, boolean unchecked, List<Member> members) {
    ConnectionLimits own = config.limits();
    boolean probesIdle =
        switch (own.lostServer()) {
          case STANDARD, DROP -> false;
          case GRACEFUL -> serves;
          case RESET, RESCHEDULE -> true;
        };
    var features =
        new ServiceTable.Features(
            config.scheduling().onePacket(),
            config.scheduling().persistenceEngine(),
            new ServiceTable.Timeouts(own.tcpSeconds(), own.tcpFinSeconds(), own.udpSeconds()),
            switch (own.lostServer()) {
              case STANDARD, GRACEFUL ->
                  serves && !unchecked
                      ? ServiceTable.LostServer.PLANE
                      : ServiceTable.LostServer.DROP;
              case DROP -> ServiceTable.LostServer.DROP;
              case RESET -> ServiceTable.LostServer.RESET;
              case RESCHEDULE -> ServiceTable.LostServer.RESCHEDULE;
            },
            new ServiceTable.Access(prefixes(own.allow()), prefixes(own.deny())),
            own.newConnections(),
            own.newConnectionsPerClient(),
            own.synProxy(),
            ServiceTable.Force.ALWAYS,
            own.redispatch(),
            probesIdle && !unchecked && config.key().protocol() == Protocol.TCP,
            own.redispatch() && members.stream().anyMatch(Member::recoverable),
            own.connectionLog());
    return features.equals(ServiceTable.Features.NONE) ? ServiceTable.Features.NONE : features;
  }

  private static List<ServiceTable.Prefix> prefixes(List<ConnectionLimits.Net> nets) {
    return nets.stream().map(n -> new ServiceTable.Prefix(n.address(), n.bits())).toList();
  }
}
