package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.linux.process.ThreadScheduling;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class SmallFacilitiesTest {
  @Test
  void kernelVersions() {
    assertThat(KernelVersion.parse("6.1.0-18-amd64")).isEqualTo(new KernelVersion(6, 1, 0));
    assertThat(KernelVersion.parse("6.18-rc1")).isEqualTo(new KernelVersion(6, 18, 0));
    assertThat(KernelVersion.parse("odd")).isEqualTo(new KernelVersion(0, 0, 0));
    assertThat(new KernelVersion(5, 19, 3).atLeast(5, 18)).isTrue();
    assertThat(new KernelVersion(5, 9, 0).atLeast(5, 18)).isFalse();
    assertThat(KernelVersion.current()).isGreaterThan(new KernelVersion(4, 0, 0));
  }

  @Test
  void textOfAnyBytes() {
    for (int first = 0x80; first < 0x100; first++) {
      for (int second : new int[] {0, 'a', 0x80, 0xbf, 0xc3, 0xff}) {
        byte[] bytes = {'s', (byte) first, (byte) second, 'd'};
        assertThat(LosslessUtf8.bytes(LosslessUtf8.of(bytes))).isEqualTo(bytes);
      }
    }
    String latin = LosslessUtf8.of("süd – 5\u00a0€".getBytes(Charset.forName("windows-1252")));
    assertThat(LosslessUtf8.forDisplay(latin)).isEqualTo("süd – 5\u00a0€");
    assertThat(LosslessUtf8.of("süd".getBytes(StandardCharsets.UTF_8))).isEqualTo("süd");
  }

  @Test
  void sysctlNames() {
    assertThat(Sysctl.path("net.ipv4.ip_forward"))
        .isEqualTo(Path.of("/proc/sys/net/ipv4/ip_forward"));
    assertThat(Sysctl.path("net.ipv4.conf.eth0/100.arp_ignore"))
        .isEqualTo(Path.of("/proc/sys/net/ipv4/conf/eth0.100/arp_ignore"));
    assertThat(Sysctl.path(Sysctl.of("ipv4", "eth0.100", "arp_ignore")))
        .isEqualTo(Path.of("/proc/sys/net/ipv4/conf/eth0.100/arp_ignore"));
    for (String bad : List.of("", "../../etc/passwd", "/etc/passwd", "net/../../../etc")) {
      assertThatThrownBy(() -> Sysctl.path(bad)).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void sysctlValues() {
    assertThat(Sysctl.read("kernel.osrelease")).isPresent();
    assertThat(Sysctl.read("kernel.sluice_has_no_such_setting")).isEmpty();
    assertThatThrownBy(() -> Sysctl.write("kernel.sluice_has_no_such_setting", "1"))
        .isInstanceOf(SyscallException.class)
        .hasMessageContaining("set sysctl kernel.sluice_has_no_such_setting to 1")
        .hasMessageContaining("ENOENT");
  }

  @Test
  void capabilities() {
    long mask = Capabilities.effective(List.of("Name:\tx", "CapEff:\t0000000000003000", "x"));
    assertThat(Capability.NET_ADMIN.in(mask)).isTrue();
    assertThat(Capability.NET_RAW.in(mask)).isTrue();
    assertThat(Capability.SYS_ADMIN.in(mask)).isFalse();
    assertThat(Capabilities.effective(List.of("none"))).isZero();
    assertThat(Capability.NET_RAW.kernelName()).isEqualTo("CAP_NET_RAW");
    if (UnixAccounts.effectiveUid() != 0) {
      assertThat(Capabilities.has(Capability.SYS_ADMIN)).isFalse();
    }
  }

  @Test
  void accounts() {
    assertThat(UnixAccounts.user("root").orElseThrow())
        .isEqualTo(new UnixAccounts.User("root", 0, 0));
    assertThat(UnixAccounts.group("root")).hasValue(0);
    assertThat(UnixAccounts.user("slc-nobody-has-this-name")).isEmpty();
    assertThat(UnixAccounts.group("slc-nobody-has-this-name")).isEmpty();
  }

  @Test
  void realTimeIsPermittedOrNot() throws Exception {
    boolean[] permitted = new boolean[1];
    Thread thread =
        Thread.ofPlatform()
            .start(() -> {
              permitted[0] = ThreadScheduling.roundRobin(1);
              ThreadScheduling.timerSlack(1);
            });
    thread.join();
    if (Capabilities.has(Capability.SYS_NICE)) {
      assertThat(permitted[0]).isTrue();
    }
  }

  @Test
  void theNamespaceHasANumber() {
    assertThat(NetworkNamespace.currentInode())
        .isPositive()
        .isEqualTo(NetworkNamespace.inode(Path.of("/proc/self/ns/net")));
    assertThatThrownBy(() -> NetworkNamespace.enter(Path.of("/run/netns/slc-there-is-none")))
        .isInstanceOf(SyscallException.class)
        .hasMessage(
            "enter the network namespace /run/netns/slc-there-is-none: open failed with ENOENT (no"
                + " such file or directory)");
  }
}
