package dev.sluice.plane.xdp.options;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.layout.Layout;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The kernel's {@code net.ipv4.vs.*} settings that the plane has, by their names. Their effects:
 * docs/development/ipvs.md.
 *
 * @param connReuseMode what a SYN on an old entry does: 0 keeps its server, 1 chooses again after
 *     TIME_WAIT, and after CLOSE if the server's weight is 0, 2 also after FIN_WAIT where answers
 *     go past the director
 * @param sloppyTcp entries begin with any packet but RST
 * @param expireNodestConn entries end with their server, so that clients are reset or served by
 *     another one; else their packets are dropped until they expire
 * @param expireQuiescentTemplate clients leave a server whose weight is 0; else they stay with it
 * @param lblcExpirationSeconds an unused destination is forgotten after so long
 * @param lblcrExpirationSeconds an unused destination is forgotten after so long, and a set without
 *     change loses a member
 * @param defence what is done under attack
 * @param pmtuDisc tunnels keep a packet's prohibition of fragments, and clients are told what is
 *     too long; else outer headers allow fragments
 * @param switches what else is on
 */
public record IpvsSysctls(
    int connReuseMode,
    boolean sloppyTcp,
    boolean expireNodestConn,
    boolean expireQuiescentTemplate,
    int lblcExpirationSeconds,
    int lblcrExpirationSeconds,
    Defence.Settings defence,
    boolean pmtuDisc,
    Set<Switch> switches) {
  private static final int DAY = 86_400;

  /** The defaults, as operators expect them. */
  public static final IpvsSysctls SLUICE =
      new IpvsSysctls(
          1,
          /* sloppyTcp= */ false,
          /* expireNodestConn= */ true,
          /* expireQuiescentTemplate= */ false,
          DAY,
          DAY,
          Defence.Settings.OFF,
          /* pmtuDisc= */ true,
          Set.of());

  /** The kernel's defaults. */
  public static final IpvsSysctls IPVS =
      new IpvsSysctls(
          1,
          /* sloppyTcp= */ false,
          /* expireNodestConn= */ false,
          /* expireQuiescentTemplate= */ false,
          DAY,
          DAY,
          Defence.Settings.OFF,
          /* pmtuDisc= */ true,
          Set.of());

  /** Settings that are on or off; off is the kernel's default and ours. */
  public enum Switch {
    /** Any SCTP packet except ABORT creates an entry. */
    SLOPPY_SCTP(Layout.KNOB_SLOPPY_SCTP),
    /** Packets of a firewall mark without usable servers go on to their own destination. */
    CACHE_BYPASS(Layout.KNOB_CACHE_BYPASS),
    /** A NAT server's packet without an entry gets an ICMP error; else it passes unchanged. */
    NAT_ICMP_SEND(Layout.KNOB_NAT_ICMP_SEND),
    /** An ICMP error about an unknown connection creates its entry, as the quoted packet would. */
    SCHEDULE_ICMP(Layout.KNOB_SCHEDULE_ICMP);

    private final int flag;

    Switch(int flag) {
      this.flag = flag;
    }

    private static Optional<Switch> named(String name) {
      return Stream.of(values())
          .filter(s -> s.name().toLowerCase(Locale.ROOT).equals(name))
          .findFirst();
    }
  }

  public IpvsSysctls {
    switches = Set.copyOf(switches);
    if (connReuseMode < 0 || connReuseMode > 3) {
      throw new IllegalArgumentException("conn_reuse_mode is 0 to 3, not " + connReuseMode);
    }
  }

  /** Ours, but for what a configuration says by the kernel's names. */
  public static IpvsSysctls of(List<LvsSetting> settings) {
    Builder knobs = SLUICE.with();
    for (LvsSetting s : settings) {
      boolean _ = knobs.set(s.name(), s.value()); // timeouts and sizes are no knobs
    }
    return knobs.build();
  }

  /** The timeouts that a configuration says; 0 where it says none. */
  public static ServiceTable.Timeouts timeouts(List<LvsSetting> settings) {
    int tcp = 0;
    int fin = 0;
    int udp = 0;
    for (LvsSetting s : settings) {
      switch (s.name()) {
        case "timeout_tcp" -> tcp = s.value();
        case "timeout_tcpfin" -> fin = s.value();
        case "timeout_udp" -> udp = s.value();
        default -> {
          // a knob
        }
      }
    }
    return new ServiceTable.Timeouts(tcp, fin, udp);
  }

  /** A builder that begins with these settings. */
  public Builder with() {
    return new Builder(this);
  }

  /** The settings as the programs' bits. */
  public int flags() {
    return (sloppyTcp ? Layout.KNOB_SLOPPY_TCP : 0)
        | (expireNodestConn ? Layout.KNOB_EXPIRE_NODEST : 0)
        | (expireQuiescentTemplate ? Layout.KNOB_EXPIRE_QUIESCENT : 0)
        | (pmtuDisc ? 0 : Layout.KNOB_NO_PMTU_DISC)
        | switches.stream().mapToInt(s -> s.flag).sum();
  }

  /** Changes settings by the kernel's names. */
  public static final class Builder {
    private IpvsSysctls knobs;

    private Builder(IpvsSysctls knobs) {
      this.knobs = knobs;
    }

    /**
     * Sets one.
     *
     * @return false: the plane has none of this name
     * @throws IllegalArgumentException when it cannot have this value
     */
    public boolean set(String name, int value) {
      IpvsSysctls k = knobs;
      boolean on = value != 0;
      Defence.Settings d = k.defence;
      switch (name) {
        case "conn_reuse_mode" -> knobs = k.connReuse(value);
        case "sloppy_tcp" ->
            knobs = k.of(k.connReuseMode, on, k.expireNodestConn, k.expireQuiescentTemplate);
        case "expire_nodest_conn" ->
            knobs = k.of(k.connReuseMode, k.sloppyTcp, on, k.expireQuiescentTemplate);
        case "expire_quiescent_template" ->
            knobs = k.of(k.connReuseMode, k.sloppyTcp, k.expireNodestConn, on);
        case "lblc_expiration" -> knobs = k.expirations(value, k.lblcrExpirationSeconds);
        case "lblcr_expiration" -> knobs = k.expirations(k.lblcExpirationSeconds, value);
        case "pmtu_disc" -> knobs = k.pmtuDisc(on);
        case "drop_entry" -> knobs = k.defence(d.dropEntry(value));
        case "drop_packet" -> knobs = k.defence(d.dropPacket(value));
        case "secure_tcp" -> knobs = k.defence(d.secureTcp(value));
        case "am_droprate" -> knobs = k.defence(d.dropRate(value));
        case "amemthresh" -> knobs = k.defence(d.threshold(value));
        default -> {
          Optional<Switch> known = Switch.named(name);
          known.ifPresent(s -> knobs = k.turn(s, on));
          return known.isPresent();
        }
      }
      return true;
    }

    /** The settings. */
    public IpvsSysctls build() {
      return knobs;
    }
  }

  private IpvsSysctls of(int reuse, boolean sloppy, boolean nodest, boolean quiescent) {
    return new IpvsSysctls(
        reuse,
        sloppy,
        nodest,
        quiescent,
        lblcExpirationSeconds,
        lblcrExpirationSeconds,
        defence,
        pmtuDisc,
        switches);
  }

  private IpvsSysctls turn(Switch which, boolean on) {
    Set<Switch> next = new HashSet<>(switches);
    boolean _ = on ? next.add(which) : next.remove(which);
    return new IpvsSysctls(
        connReuseMode,
        sloppyTcp,
        expireNodestConn,
        expireQuiescentTemplate,
        lblcExpirationSeconds,
        lblcrExpirationSeconds,
        defence,
        pmtuDisc,
        next);
  }

  private IpvsSysctls connReuse(int mode) {
    return of(mode, sloppyTcp, expireNodestConn, expireQuiescentTemplate);
  }

  private IpvsSysctls expirations(int lblc, int lblcr) {
    return new IpvsSysctls(
        connReuseMode,
        sloppyTcp,
        expireNodestConn,
        expireQuiescentTemplate,
        lblc,
        lblcr,
        defence,
        pmtuDisc,
        switches);
  }

  private IpvsSysctls pmtuDisc(boolean on) {
    return new IpvsSysctls(
        connReuseMode,
        sloppyTcp,
        expireNodestConn,
        expireQuiescentTemplate,
        lblcExpirationSeconds,
        lblcrExpirationSeconds,
        defence,
        on,
        switches);
  }

  private IpvsSysctls defence(Defence.Settings next) {
    return new IpvsSysctls(
        connReuseMode,
        sloppyTcp,
        expireNodestConn,
        expireQuiescentTemplate,
        lblcExpirationSeconds,
        lblcrExpirationSeconds,
        next,
        pmtuDisc,
        switches);
  }
}
