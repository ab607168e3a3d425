package dev.sluice.report.dump;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.ChildProcess;
import dev.sluice.config.model.global.GlobalDefs.FlushOnStop;
import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.linux.Addresses;
import org.jspecify.annotations.Nullable;

/**
 * Writes the section {@code < Global definitions >} of keepalived's data dumps, with the same lines
 * as keepalived. {@link KeepalivedDumpWriter} puts it at the top of each data file.
 */
final class GlobalDefsDumpSection {
  private GlobalDefsDumpSection() {}

  /**
   * Writes the section.
   *
   * @param parent whether to imitate keepalived's parent process, which leaves out the default
   *     interface
   */
  static void write(KeepalivedDumpSnapshot input, boolean parent, DumpTextBuilder out) {
    String hostName = input.hostName();
    GlobalDefs global = input.configuration().global();
    VrrpDefs vrrp = global.vrrp();
    var process = input.configuration().process();
    out.section("Global definitions");
    out.topLevel("Network namespace = " + or(process.networkNamespace(), "(default)"));
    out.topLevel("Network namespace ipvs = " + ipvs(process));
    if (process.instance() != null) {
      out.topLevel("Instance = " + process.instance());
    }
    out.topLevel("Router ID = " + or(global.routerId(), hostName));
    mail(global.mail(), hostName, out);
    out.topLevel("Checkers log all failures = " + global.processes().checkerLogAllFailures());
    out.topLevel(
        global.files().reload().checkLog() == null
            ? "No test config before reload"
            : "Test config before reload");
    out.topLevel("Dynamic interfaces = " + vrrp.interfaces().dynamicInterfaces());
    if (!parent) {
      out.topLevel("Default interface = " + vrrp.interfaces().defaultInterface());
    }
    out.topLevel(
        "Disable local IGMP = " + DumpValueFormatter.yesOrNo(vrrp.interfaces().disableLocalIgmp()));
    out.topLevel("LVS flush = " + global.lvs().flush());
    out.topLevel("LVS flush on stop = " + flush(global.lvs().flushOnStop()));
    fifo("Global", global.fifos().all(), global, out);
    fifo("LVS", global.fifos().lvs(), global, out);
    fifo("VRRP", global.fifos().vrrp(), global, out);
    out.topLevel("FIFO write vrrp states on reload = " + global.fifos().statesOnReload());
    out.topLevel("VRRP notify priority changes = " + vrrp.notifyPriorityChanges());
    out.topLevel("VRRP IPv4 mcast group = " + Addresses.text(vrrp.adverts().multicastGroup4()));
    out.topLevel("VRRP IPv6 mcast group = " + Addresses.text(vrrp.adverts().multicastGroup6()));
    garp(vrrp.announcing().garp(), out);
    out.topLevel("Num adverts before down = " + vrrp.election().downTimerAdverts());
    out.topLevel(
        "Gratuitous ARP for each secondary VMAC = "
            + vrrp.announcing().garpExtraInterfaceSeconds()
            + "s");
    out.topLevel(
        "Send advert after receive lower priority advert = "
            + !vrrp.election().lowerPrioNoAdvert());
    out.topLevel(
        "Send advert after receive higher priority advert = "
            + vrrp.election().higherPrioSendAdvert());
    out.topLevel(
        "Gratuitous ARP interval = "
            + DumpValueFormatter.seconds(vrrp.announcing().garp().interval()));
    out.topLevel(
        "Gratuitous NA interval = " + DumpValueFormatter.seconds(vrrp.announcing().gnaInterval()));
    out.topLevel("VRRP default protocol version = " + vrrp.adverts().version());
    out.topLevel(
        "nftables " + (vrrp.firewall().nftablesCounters() ? "with" : "without") + " counters");
    out.topLevel("VRRP check unicast_src = " + vrrp.adverts().checkUnicastSource());
    out.topLevel("VRRP skip check advert addresses = " + vrrp.adverts().skipCheckAdvAddr());
    out.topLevel("VRRP strict mode = " + vrrp.election().strict());
    out.topLevel("Max auto priority = " + global.processes().maxAutoPriority());
    out.topLevel(
        "Min auto priority delay = "
            + global.processes().minAutoPriorityDelay().toNanos() / 1000
            + " usecs");
    priority("VRRP", global.processes().vrrp(), out);
    priority("Checker", global.processes().checker(), out);
    priority("BFD", global.processes().bfd(), out);
    out.topLevel("SNMP vrrp " + DumpValueFormatter.enabled(global.monitoring().snmp().vrrp()));
    out.topLevel(
        "SNMP checker " + DumpValueFormatter.enabled(global.monitoring().snmp().checker()));
    out.topLevel("SNMP RFCv2 " + DumpValueFormatter.enabled(global.monitoring().snmp().rfcV2()));
    out.topLevel("SNMP RFCv3 " + DumpValueFormatter.enabled(global.monitoring().snmp().rfcV3()));
    out.topLevel("SNMP traps " + DumpValueFormatter.enabled(global.monitoring().snmp().traps()));
    out.topLevel("DBus " + DumpValueFormatter.enabled(global.monitoring().dbus().enabled()));
    out.topLevel(
        "Script security " + DumpValueFormatter.enabled(global.scripts().enableSecurity()));
    out.topLevel(
        "Default script uid:gid " + DumpValueFormatter.uidAndGid(global.scripts().user(), null));
    out.topLevel("rs_init_notifies = " + (global.lvs().notifyInitialState() ? 1 : 0));
    out.topLevel("no_checker_emails = " + (global.mail().noChecker() ? 1 : 0));
    out.topLevel("umask = " + or(global.processes().umask(), "0177"));
  }

  private static String ipvs(ProcessSettings process) {
    String name = process.ipvsNamespace() != null ? process.ipvsNamespace() : "";
    return name.isEmpty() ? or(process.networkNamespace(), "(main namespace)") : name;
  }

  private static String flush(FlushOnStop when) {
    return switch (when) {
      case NO -> "disabled";
      case ALL -> "true";
      case VIRTUAL_SERVERS -> "VS";
    };
  }

  private static void fifo(
      String whose, GlobalDefs.Fifo fifo, GlobalDefs global, DumpTextBuilder out) {
    if (fifo.path() != null) {
      out.topLevel(
          whose
              + " notify fifo = "
              + fifo.path()
              + ", uid:gid "
              + DumpValueFormatter.uidAndGid(
                  fifo.user() != null ? fifo.user() : global.scripts().user(), null));
    }
  }

  private static String or(@Nullable String text, String otherwise) {
    return text == null ? otherwise : text;
  }

  private static void mail(GlobalDefs.Mail mail, String hostName, DumpTextBuilder out) {
    if (mail.server().host() != null) {
      out.topLevel("Smtp server = " + mail.server().host());
      out.topLevel("Smtp server port = " + mail.server().port());
      out.topLevel("Smtp HELO name = " + or(mail.server().heloName(), hostName));
      out.topLevel(
          "Smtp server connection timeout = " + mail.server().connectTimeout().toSeconds());
    }
    if (mail.from() != null) {
      out.topLevel("Email notification from = " + mail.from());
    }
    if (!mail.to().isEmpty()) {
      out.topLevel("Email notification to:");
      mail.to().forEach(out::property);
    }
    out.topLevel("Default smtp_alert = " + alert(mail.alert()));
    out.topLevel("Default smtp_alert_vrrp = " + alert(mail.alertVrrp()));
    out.topLevel("Default smtp_alert_checker = " + alert(mail.alertChecker()));
  }

  private static String alert(@Nullable Boolean alert) {
    if (alert == null) {
      return "unset";
    }
    return alert ? "on" : "off";
  }

  private static void garp(GarpSettings garp, DumpTextBuilder out) {
    out.topLevel("Gratuitous ARP delay = " + garp.delay().toSeconds());
    out.topLevel("Gratuitous ARP repeat = " + garp.repeat());
    out.topLevel("Gratuitous ARP refresh timer = " + garp.refresh().toSeconds());
    out.topLevel("Gratuitous ARP refresh repeat = " + garp.refreshRepeat());
    out.topLevel("Gratuitous ARP lower priority delay = " + garp.lowerPrioDelay().toSeconds());
    out.topLevel("Gratuitous ARP lower priority repeat = " + garp.lowerPrioRepeat());
  }

  private static void priority(String who, ChildProcess p, DumpTextBuilder out) {
    out.topLevel(who + " process priority = " + p.nice());
    out.topLevel(who + " don't swap = " + Boolean.TRUE.equals(p.noSwap()));
    out.topLevel(who + " realtime priority = " + p.realTime());
    out.topLevel(who + " realtime limit = " + p.realTimeLimitMicros());
  }
}
