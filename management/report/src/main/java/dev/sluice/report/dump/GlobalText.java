package dev.sluice.report.dump;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.ChildProcess;
import dev.sluice.config.model.global.GlobalDefs.FlushOnStop;
import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.linux.Addresses;
import org.jspecify.annotations.Nullable;

/** {@code < Global definitions >}, as keepalived's processes dump it, line by line. */
final class GlobalText {
  private GlobalText() {}

  /**
   * The section.
   *
   * @param parent as keepalived's parent process writes it, which knows nothing of interfaces
   */
  static void write(DumpInput input, boolean parent, Lines out) {
    String hostName = input.hostName();
    GlobalDefs global = input.configuration().global();
    VrrpDefs vrrp = global.vrrp();
    var process = input.configuration().process();
    out.section("Global definitions");
    out.head("Network namespace = " + or(process.networkNamespace(), "(default)"));
    out.head("Network namespace ipvs = " + ipvs(process));
    if (process.instance() != null) {
      out.head("Instance = " + process.instance());
    }
    out.head("Router ID = " + or(global.routerId(), hostName));
    mail(global.mail(), hostName, out);
    out.head("Checkers log all failures = " + global.processes().checkerLogAllFailures());
    out.head(
        global.files().reload().checkLog() == null
            ? "No test config before reload"
            : "Test config before reload");
    out.head("Dynamic interfaces = " + vrrp.interfaces().dynamicInterfaces());
    if (!parent) {
      out.head("Default interface = " + vrrp.interfaces().defaultInterface());
    }
    out.head("Disable local IGMP = " + DumpPhrases.yes(vrrp.interfaces().disableLocalIgmp()));
    out.head("LVS flush = " + global.lvs().flush());
    out.head("LVS flush on stop = " + flush(global.lvs().flushOnStop()));
    fifo("Global", global.fifos().all(), global, out);
    fifo("LVS", global.fifos().lvs(), global, out);
    fifo("VRRP", global.fifos().vrrp(), global, out);
    out.head("FIFO write vrrp states on reload = " + global.fifos().statesOnReload());
    out.head("VRRP notify priority changes = " + vrrp.notifyPriorityChanges());
    out.head("VRRP IPv4 mcast group = " + Addresses.text(vrrp.adverts().multicastGroup4()));
    out.head("VRRP IPv6 mcast group = " + Addresses.text(vrrp.adverts().multicastGroup6()));
    garp(vrrp.announcing().garp(), out);
    out.head("Num adverts before down = " + vrrp.election().downTimerAdverts());
    out.head(
        "Gratuitous ARP for each secondary VMAC = "
            + vrrp.announcing().garpExtraInterfaceSeconds()
            + "s");
    out.head(
        "Send advert after receive lower priority advert = "
            + !vrrp.election().lowerPrioNoAdvert());
    out.head(
        "Send advert after receive higher priority advert = "
            + vrrp.election().higherPrioSendAdvert());
    out.head(
        "Gratuitous ARP interval = " + DumpPhrases.seconds(vrrp.announcing().garp().interval()));
    out.head("Gratuitous NA interval = " + DumpPhrases.seconds(vrrp.announcing().gnaInterval()));
    out.head("VRRP default protocol version = " + vrrp.adverts().version());
    out.head("nftables " + (vrrp.firewall().nftablesCounters() ? "with" : "without") + " counters");
    out.head("VRRP check unicast_src = " + vrrp.adverts().checkUnicastSource());
    out.head("VRRP skip check advert addresses = " + vrrp.adverts().skipCheckAdvAddr());
    out.head("VRRP strict mode = " + vrrp.election().strict());
    out.head("Max auto priority = " + global.processes().maxAutoPriority());
    out.head(
        "Min auto priority delay = "
            + global.processes().minAutoPriorityDelay().toNanos() / 1000
            + " usecs");
    priority("VRRP", global.processes().vrrp(), out);
    priority("Checker", global.processes().checker(), out);
    priority("BFD", global.processes().bfd(), out);
    out.head("SNMP vrrp " + DumpPhrases.enabled(global.monitoring().snmp().vrrp()));
    out.head("SNMP checker " + DumpPhrases.enabled(global.monitoring().snmp().checker()));
    out.head("SNMP RFCv2 " + DumpPhrases.enabled(global.monitoring().snmp().rfcV2()));
    out.head("SNMP RFCv3 " + DumpPhrases.enabled(global.monitoring().snmp().rfcV3()));
    out.head("SNMP traps " + DumpPhrases.enabled(global.monitoring().snmp().traps()));
    out.head("DBus " + DumpPhrases.enabled(global.monitoring().dbus().enabled()));
    out.head("Script security " + DumpPhrases.enabled(global.scripts().enableSecurity()));
    out.head("Default script uid:gid " + DumpPhrases.owner(global.scripts().user(), null));
    out.head("rs_init_notifies = " + (global.lvs().notifyInitialState() ? 1 : 0));
    out.head("no_checker_emails = " + (global.mail().noChecker() ? 1 : 0));
    out.head("umask = " + or(global.processes().umask(), "0177"));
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

  private static void fifo(String whose, GlobalDefs.Fifo fifo, GlobalDefs global, Lines out) {
    if (fifo.path() != null) {
      out.head(
          whose
              + " notify fifo = "
              + fifo.path()
              + ", uid:gid "
              + DumpPhrases.owner(
                  fifo.user() != null ? fifo.user() : global.scripts().user(), null));
    }
  }

  private static String or(@Nullable String text, String otherwise) {
    return text == null ? otherwise : text;
  }

  private static void mail(GlobalDefs.Mail mail, String hostName, Lines out) {
    if (mail.server().host() != null) {
      out.head("Smtp server = " + mail.server().host());
      out.head("Smtp server port = " + mail.server().port());
      out.head("Smtp HELO name = " + or(mail.server().heloName(), hostName));
      out.head("Smtp server connection timeout = " + mail.server().connectTimeout().toSeconds());
    }
    if (mail.from() != null) {
      out.head("Email notification from = " + mail.from());
    }
    if (!mail.to().isEmpty()) {
      out.head("Email notification to:");
      mail.to().forEach(out::property);
    }
    out.head("Default smtp_alert = " + alert(mail.alert()));
    out.head("Default smtp_alert_vrrp = " + alert(mail.alertVrrp()));
    out.head("Default smtp_alert_checker = " + alert(mail.alertChecker()));
  }

  private static String alert(@Nullable Boolean alert) {
    if (alert == null) {
      return "unset";
    }
    return alert ? "on" : "off";
  }

  private static void garp(GarpSettings garp, Lines out) {
    out.head("Gratuitous ARP delay = " + garp.delay().toSeconds());
    out.head("Gratuitous ARP repeat = " + garp.repeat());
    out.head("Gratuitous ARP refresh timer = " + garp.refresh().toSeconds());
    out.head("Gratuitous ARP refresh repeat = " + garp.refreshRepeat());
    out.head("Gratuitous ARP lower priority delay = " + garp.lowerPrioDelay().toSeconds());
    out.head("Gratuitous ARP lower priority repeat = " + garp.lowerPrioRepeat());
  }

  private static void priority(String who, ChildProcess p, Lines out) {
    out.head(who + " process priority = " + p.nice());
    out.head(who + " don't swap = " + p.noSwap());
    out.head(who + " realtime priority = " + p.realTime());
    out.head(who + " realtime limit = " + p.realTimeLimitMicros());
  }
}
