package dev.sluice.config.read.global;

import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.Buffer;
import dev.sluice.config.model.global.GlobalDefs.ChildProcess;
import dev.sluice.config.model.global.GlobalDefs.Fifo;
import dev.sluice.config.model.global.GlobalDefs.FlushOnStop;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code global_defs} while it is read; null where nothing was written. */
public final class GlobalBuilder {
  /** One of the processes vrrp, checker, bfd. */
  static final class Priority {
    @Nullable String name;
    int nice;
    boolean noSwap;
    int realTime;
    long limitMicros = 10_000;
    final List<Integer> cpus = new ArrayList<>();

    ChildProcess build() {
      return new ChildProcess(name, nice, noSwap, realTime, limitMicros, cpus);
    }
  }

  /** One of the pipes. */
  static final class Pipe {
    @Nullable String path;
    @Nullable ScriptUser user;
    @Nullable ScriptCommand script;

    /**
     * @param counts whether keepalived looks at the script: when the process runs that it is of
     */
    Fifo build(Scripts scripts, boolean counts) {
      scripts.counting(counts);
      return path == null && script == null
          ? Fifo.none()
          : new Fifo(path, user, script == null ? null : scripts.notify(script));
    }
  }

  /** Size and force of a buffer. */
  static final class BufferSize {
    long bytes;
    boolean forced;

    @Nullable Buffer build() {
      return bytes == 0 && !forced ? null : new Buffer(bytes, forced);
    }
  }

  @Nullable String routerId;
  public int version = 2;
  public boolean versionWritten;
  public boolean group4Written;
  public boolean group6Written;
  public InetAddress group4 = InetAddress.ofLiteral("224.0.0.18");
  public InetAddress group6 = InetAddress.ofLiteral("ff02::12");
  public boolean strict;
  public boolean dynamicInterfaces;
  boolean allowInterfaceChanges;
  String defaultInterface = "eth0";
  final GarpBuilder garp = new GarpBuilder();
  Duration gnaInterval = Duration.ZERO;
  boolean minGarp;
  public int garpExtraInterface;
  public int vipLease = VrrpInstance.Held.VIP_LEASE_SECONDS;
  public boolean garpExtraAll;
  public boolean lowerPrioNoAdvert;
  public boolean higherPrioSendAdvert = true;
  public int downTimerAdverts = 3;
  public boolean checkUnicastSource;
  public boolean skipCheckAdvAddr;
  public boolean checksumAsV2;
  public boolean ownerIgnoreAdverts;
  Duration startupDelay = Duration.ZERO;
  Duration delayAfterBoot = Duration.ZERO;
  public boolean notifyPriorityChanges;
  boolean logUnknownVrids;
  public boolean enableScriptSecurity;
  public boolean scriptUserFaulty;
  boolean useSymlinkPaths;
  boolean supplementaryGroups;
  Duration notifyTimeout = Duration.ZERO;
  public @Nullable ScriptUser scriptUser;
  @Nullable ScriptCommand startup;
  @Nullable ScriptCommand shutdown;
  Duration startupTimeout = Duration.ofSeconds(10);
  Duration shutdownTimeout = Duration.ofSeconds(10);
  final List<String> mailTo = new ArrayList<>();
  @Nullable String mailFrom;
  @Nullable String mailServer;
  int mailPort = 25;
  @Nullable String heloName;
  Duration mailTimeout = Duration.ofSeconds(30);
  @Nullable Boolean alert;
  @Nullable Boolean alertVrrp;
  @Nullable Boolean alertChecker;
  boolean noFaultMail;
  boolean noCheckerMail;
  public boolean logAllFailures;
  boolean processNames;
  public @Nullable String processName;
  final Priority vrrp = new Priority();
  final Priority checker = new Priority();
  final Priority bfd = new Priority();
  String umask = "0177";
  int maxAutoPriority;
  Duration minAutoPriorityDelay = Duration.ofSeconds(1);
  @Nullable Long randomSeed;

  /** read, match, wildcard_match, brace_match. */
  final boolean[] includeCheck = new boolean[4];

  @Nullable String configSaveDirectory;
  @Nullable String temporaryDirectory;
  boolean dataUseInstance;
  int jsonVersion = 1;
  @Nullable String stateDump;
  @Nullable String statisticsDump;
  @Nullable String jsonDump;
  @Nullable String iprouteUsr;
  @Nullable String iprouteEtc;
  @Nullable String reloadCheckLog;
  @Nullable String reloadTimeFile;
  boolean reloadRepeat;
  @Nullable String reloadFile;
  boolean allowEmptyReload;
  public @Nullable String rxPolicy;
  int rxMultiplier = 3;
  final BufferSize vrrpCommand = new BufferSize();
  final BufferSize vrrpMonitor = new BufferSize();
  final BufferSize lvsCommand = new BufferSize();
  final BufferSize lvsMonitor = new BufferSize();
  final BufferSize processMonitor = new BufferSize();
  String vmacPrefix = "vrrp";
  String vmacAddressPrefix = "vrrp";
  boolean disableLocalIgmp;
  @Nullable String iptablesIn;
  @Nullable String iptablesOut;
  final List<String> ipsets = new ArrayList<>();
  @Nullable String nftables;
  int nftablesPriority = -1;
  boolean nftablesByIndex;
  boolean nftablesCounters;
  final Pipe fifo = new Pipe();
  final Pipe vrrpFifo = new Pipe();
  final Pipe lvsFifo = new Pipe();
  boolean statesOnReload;
  PlaneWish plane = PlaneWish.AUTO;
  @Nullable Duration tcpTimeout;
  @Nullable Duration tcpFinTimeout;
  @Nullable Duration udpTimeout;
  boolean flush;
  FlushOnStop flushOnStop = FlushOnStop.NO;
  GlobalDefs.@Nullable SyncDaemon syncDaemon;

  public @Nullable TextSpan syncDaemonAt;

  /** The instance's name in it. */
  public @Nullable Word syncDaemonFollows;

  @Nullable String nftablesIpvs;
  int nftablesIpvsPriority = -1;
  long firstFwmark = 1000;
  boolean notifyInitialState;
  Duration vsStatistics = Duration.ofSeconds(5);
  Duration rsStatistics = Duration.ofSeconds(5);
  boolean snmpVrrp;
  boolean snmpChecker;
  boolean snmpRfcV2;
  boolean snmpRfcV3;
  boolean snmpTraps;
  @Nullable String snmpSocket;
  boolean dbus;
  String dbusService = "org.keepalived.Vrrp1";
  String dbusNoInterface = "none";

  /**
   * The finished settings.
   *
   * @param vrrpRuns whether keepalived looks at the scripts of its VRRP process
   * @param checkersRun the same for its checkers
   */
  public GlobalDefs build(Scripts scripts, boolean vrrpRuns, boolean checkersRun) {
    return new GlobalDefs(
        routerId,
        new GlobalDefs.Processes(
            processNames,
            processName,
            umask,
            vrrp.build(),
            checker.build(),
            bfd.build(),
            maxAutoPriority,
            minAutoPriorityDelay,
            randomSeed,
            logAllFailures),
        new GlobalDefs.Buffers(
            rxPolicy,
            rxMultiplier,
            vrrpCommand.build(),
            vrrpMonitor.build(),
            lvsCommand.build(),
            lvsMonitor.build(),
            processMonitor.build()),
        new GlobalDefs.ScriptSettings(
            script(startup, scripts),
            script(shutdown, scripts),
            startupTimeout,
            shutdownTimeout,
            enableScriptSecurity,
            scriptUser,
            useSymlinkPaths,
            supplementaryGroups,
            notifyTimeout),
        files(),
        mail(),
        new GlobalDefs.Fifos(
            fifo.build(scripts, vrrpRuns || checkersRun),
            vrrpFifo.build(scripts, vrrpRuns),
            lvsFifo.build(scripts, checkersRun),
            statesOnReload),
        new GlobalDefs.Monitoring(
            new GlobalDefs.Snmp(snmpVrrp, snmpChecker, snmpRfcV2, snmpRfcV3, snmpTraps, snmpSocket),
            new GlobalDefs.DBus(dbus, dbusService, dbusNoInterface)),
        vrrp(),
        lvs());
  }

  private GlobalDefs.Files files() {
    return new GlobalDefs.Files(
        configSaveDirectory,
        temporaryDirectory,
        iprouteUsr,
        iprouteEtc,
        new GlobalDefs.Dumps(dataUseInstance, jsonVersion, stateDump, statisticsDump, jsonDump),
        new GlobalDefs.Reload(
            reloadCheckLog, reloadTimeFile, reloadRepeat, reloadFile, allowEmptyReload));
  }

  private GlobalDefs.Mail mail() {
    return new GlobalDefs.Mail(
        mailTo,
        mailFrom,
        new GlobalDefs.MailServer(mailServer, mailPort, heloName, mailTimeout),
        alert,
        alertVrrp,
        alertChecker,
        noFaultMail,
        noCheckerMail);
  }

  private VrrpDefs vrrp() {
    return new VrrpDefs(
        new VrrpDefs.Adverts(
            version,
            group4,
            group6,
            checksumAsV2,
            checkUnicastSource,
            skipCheckAdvAddr,
            ownerIgnoreAdverts,
            logUnknownVrids),
        new VrrpDefs.Election(strict, lowerPrioNoAdvert, higherPrioSendAdvert, downTimerAdverts),
        new VrrpDefs.Announcing(garp(), gnaInterval, garpExtraInterface, garpExtraAll),
        new VrrpDefs.Interfaces(
            defaultInterface,
            dynamicInterfaces,
            allowInterfaceChanges,
            vmacPrefix,
            vmacAddressPrefix,
            disableLocalIgmp),
        new VrrpDefs.Firewall(
            iptablesIn,
            iptablesOut,
            ipsets,
            nftables,
            nftablesPriority,
            nftablesByIndex,
            nftablesCounters),
        notifyPriorityChanges,
        startupDelay,
        delayAfterBoot);
  }

  private GlobalDefs.Lvs lvs() {
    return new GlobalDefs.Lvs(
        plane,
        new GlobalDefs.Timeouts(tcpTimeout, tcpFinTimeout, udpTimeout),
        flush,
        flushOnStop,
        syncDaemon,
        new GlobalDefs.Nftables(nftablesIpvs, nftablesIpvsPriority, firstFwmark),
        notifyInitialState,
        vsStatistics,
        rsStatistics);
  }

  private static @Nullable Script script(@Nullable ScriptCommand command, Scripts scripts) {
    return command == null ? null : scripts.notify(command);
  }

  /** Whether instances mail where they do not say. */
  public boolean vrrpAlerts() {
    return alertVrrp != null ? alertVrrp : alert != null && alert;
  }

  /** Whether virtual servers mail where they do not say. */
  public boolean checkerAlerts() {
    return alertChecker != null ? alertChecker : alert == null || alert;
  }

  /** The settings every instance starts from. */
  public GarpSettings garp() {
    return minGarp ? garp.resolve(MINIMAL) : garp.resolve(GarpSettings.defaults());
  }

  private static final GarpSettings MINIMAL =
      new GarpSettings(Duration.ZERO, 1, Duration.ZERO, 0, Duration.ZERO, 1, Duration.ZERO);

  /** Whether {@code lvs_plane} asks for the kernel's IPVS. */
  public boolean wantsIpvs() {
    return plane == PlaneWish.IPVS;
  }
}
