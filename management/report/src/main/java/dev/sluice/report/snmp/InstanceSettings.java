package dev.sluice.report.snmp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpInstance.Election;
import dev.sluice.config.model.vrrp.VrrpInstance.Held;
import dev.sluice.snmp.subject.Setting;

/** A configuration as if its file had what SNMP has set. */
final class InstanceSettings {
  private InstanceSettings() {}

  static Configuration with(Configuration file, String instance, Setting setting) {
    return file.with(
        file.vrrpInstances().stream()
            .map(i -> i.name().equals(instance) ? with(i, setting) : i)
            .toList());
  }

  private static VrrpInstance with(VrrpInstance i, Setting setting) {
    Election e = i.election();
    Held h = i.held();
    return new VrrpInstance(
        i.name(),
        i.virtualRouterId(),
        i.link(),
        i.transport(),
        i.adverts(),
        i.timing(),
        new Election(
            e.startAsMaster(),
            setting instanceof Setting.Priority(int priority) ? priority : e.priority(),
            setting instanceof Setting.Preempt(boolean on) ? on : e.preempt(),
            e.nopreemptStrict(),
            e.lowerPrioNoAdvert(),
            e.higherPrioSendAdvert(),
            e.strict(),
            e.trackQuorum()),
        new Held(
            h.addresses(),
            h.excludedAddresses(),
            h.repeated(),
            h.routes(),
            h.rules(),
            setting instanceof Setting.Accept(boolean on) ? on : h.accept(),
            h.vipLeaseSeconds(),
            h.garp(),
            h.garpExtraInterfaceSeconds()),
        i.tracking(),
        i.notification());
  }

  /** As the file would say it. */
  static String words(Setting setting) {
    return switch (setting) {
      case Setting.Priority(int priority) -> "priority " + priority;
      case Setting.Preempt(boolean on) -> on ? "preempt" : "nopreempt";
      case Setting.Accept(boolean on) -> on ? "accept" : "no_accept";
    };
  }
}
