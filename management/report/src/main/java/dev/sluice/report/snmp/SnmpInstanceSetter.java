package dev.sluice.report.snmp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpInstance.Election;
import dev.sluice.config.model.vrrp.VrrpInstance.Held;
import dev.sluice.snmp.subject.SnmpInstanceSetting;

/**
 * Applies an SNMP SET of a VRRP instance's priority, preempt or accept setting to a configuration.
 * The result is a copy that is the same as if the file contained the new value. {@link
 * DaemonSnmpDataSource} then has the daemon run that copy.
 */
final class SnmpInstanceSetter {
  private SnmpInstanceSetter() {}

  static Configuration with(Configuration file, String instance, SnmpInstanceSetting setting) {
    return file.with(
        file.vrrpInstances().stream()
            .map(i -> i.name().equals(instance) ? with(i, setting) : i)
            .toList());
  }

  private static VrrpInstance with(VrrpInstance i, SnmpInstanceSetting setting) {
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
            setting instanceof SnmpInstanceSetting.Priority(int priority) ? priority : e.priority(),
            setting instanceof SnmpInstanceSetting.Preempt(boolean on) ? on : e.preempt(),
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
            setting instanceof SnmpInstanceSetting.Accept(boolean on) ? on : h.accept(),
            h.vipLeaseSeconds(),
            h.garp(),
            h.garpExtraInterfaceSeconds()),
        i.tracking(),
        i.notification());
  }

  /** Returns the setting as a line of the configuration file. */
  static String configLine(SnmpInstanceSetting setting) {
    return switch (setting) {
      case SnmpInstanceSetting.Priority(int priority) -> "priority " + priority;
      case SnmpInstanceSetting.Preempt(boolean on) -> on ? "preempt" : "nopreempt";
      case SnmpInstanceSetting.Accept(boolean on) -> on ? "accept" : "no_accept";
    };
  }
}
