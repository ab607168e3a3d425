package dev.sluice.plane.xdp.attach;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HookErrorFormatterTest {
  private static String words(int errno, BpfHook hook, int mtu) {
    Link link = Link.of(2).name("eth0").mtu(mtu).build();
    return HookErrorFormatter.format(new SyscallException("bpf", errno, "attach XDP"), hook, link);
  }

  /** veth, virtio_net and igc, in this order. */
  @ParameterizedTest
  @ValueSource(ints = {Errno.ERANGE, Errno.EINVAL, Errno.EOPNOTSUPP})
  void jumboFramesAreNamedWhateverTheDriverAnswers(int errno) {
    assertThat(words(errno, BpfHook.XDP_NATIVE, 9000))
        .contains(Errno.name(errno), "MTU of 9000", "'ip link set dev eth0 mtu 1500'");
  }

  @Test
  void nothingIsSaidOfAnOrdinaryMtu() {
    assertThat(words(Errno.EOPNOTSUPP, BpfHook.XDP_NATIVE, 1500))
        .contains("no native XDP", "offloads")
        .doesNotContain("MTU");
    assertThat(words(Errno.EINVAL, BpfHook.XDP_NATIVE, 1500)).contains("EINVAL", "dmesg");
    assertThat(words(Errno.EINVAL, BpfHook.TCX, 9000)).contains("EINVAL").doesNotContain("MTU");
  }
}
