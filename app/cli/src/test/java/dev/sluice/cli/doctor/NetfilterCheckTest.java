package dev.sluice.cli.doctor;

import static dev.sluice.cli.doctor.HealthyHost.FILE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.doctor.HostFacts.IpvsService;
import dev.sluice.cli.doctor.HostFacts.KeepalivedProcess;
import dev.sluice.config.model.service.LvsSetting;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class NetfilterCheckTest {
  private static final String SERVICE =
      HealthyHost.SERVICE.replace("lb_kind", "lb_algo rr\n lb_kind");
  private static final List<String> ONLY_THE_OFFICE =
      List.of(
          "*filter",
          ":INPUT DROP [0:0]",
          "-A INPUT -s 203.0.113.0/24 -p tcp -m tcp --dport 80 -j ACCEPT");

  private final HealthyHost host = new HealthyHost().file(SERVICE);

  @Test
  void aRestrictionIsAWarningUntilTheServiceHasItsOwn() {
    host.firewall = ONLY_THE_OFFICE;
    assertThat(host.complaints())
        .containsExactly(
            "WARN firewall: the firewall restricts the clients of 192.0.2.10:80/tcp (iptables table"
                + " filter, chain INPUT: policy drop), but packets of a virtual server bypass the"
                + " firewall -> write 'allow 203.0.113.0/24' into its virtual_server, or set"
                + " 'lvs_plane ipvs'; if the service is meant for everybody, accept its port in the firewall instead");
    host.file(SERVICE.replace("protocol TCP", "protocol TCP\n allow 203.0.113.0/24"));
    assertThat(host.complaints()).isEmpty();
  }

  @Test
  void whileKeepalivedRunsARestrictionFailsAndItsServicesStay() {
    host.firewall = ONLY_THE_OFFICE;
    host.routers = List.of(new KeepalivedProcess(7, FILE, HealthyHost.load(SERVICE)));
    host.ipvs = List.of(new IpvsService(InetAddress.ofLiteral("192.0.2.10"), 80, "tcp"));
    assertThat(host.complaints())
        .anyMatch(c -> c.startsWith("FAIL firewall"))
        .noneMatch(c -> c.contains("ipvsadm -D"));
  }

  @Test
  void kernelSettingsThatTheFileLacksArePrinted() {
    host.ipvsSettings =
        List.of(new LvsSetting("timeout_tcp", 7200), new LvsSetting("sloppy_tcp", 1));
    assertThat(host.complaints())
        .singleElement()
        .asString()
        .endsWith("-> write 'timeout_tcp 7200', 'sloppy_tcp 1' into lvs_settings");
    host.file(
        "global_defs {\n lvs_timeouts tcp 7200\n}\nlvs_settings {\n sloppy_tcp 1\n}\n" + SERVICE);
    assertThat(host.complaints()).isEmpty();
  }

  @Test
  void withIpvsTheLinesForEbpfAreNoComplaint() {
    host.firewall = ONLY_THE_OFFICE;
    host.ipvsSettings = List.of(new LvsSetting("timeout_tcp", 7200));
    host.file(SERVICE + "virtual_server fwmark 7 {\n real_server 192.0.2.21 {\n }\n}\n");
    host.plane = new DataPlaneCheck(true, null, null, List.of());
    assertThat(host.complaints()).noneMatch(c -> c.contains("firewall"));
    assertThat(stepsToEbpf()).contains("'allow 203.0.113.0/24'", "match", "'timeout_tcp 7200'");

    host.plane = new DataPlaneCheck(true, null, DoctorFinding.ok("bpf", "refused"), List.of());
    assertThat(stepsToEbpf()).isEmpty();
  }

  private String stepsToEbpf() {
    return host.examined().stream()
        .filter(finding -> finding.subject().equals("to eBPF"))
        .map(DoctorFinding::fact)
        .collect(Collectors.joining("\n"));
  }
}
