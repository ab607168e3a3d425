package dev.sluice.cli.ipvsadm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** What DPVS's ipvsadm has for full NAT, beside the words that IPVS's has. */
class FullNatWordsTest {
  private static final String SERVICE = "-t 192.0.2.50:80";

  private final IpvsAccess table = new MemoryTable();

  private Run run(String line) {
    return Run.of(table, List.of(line.split(" ")));
  }

  @Test
  void theSameLetterIsFlagsOfAServiceAndFullNatOfAServer() {
    assertThat(run("-A " + SERVICE + " -s sh -b sh-port").exitCode()).isZero();
    assertThat(run("-a " + SERVICE + " -r 10.0.0.1:8080 -b -w 3").exitCode()).isZero();
    assertThat(run("-a " + SERVICE + " -r 10.0.0.2 --fullnat").exitCode()).isZero();
    assertThat(run("-e " + SERVICE + " -r 10.0.0.2 -m").exitCode()).isZero();
    assertThat(run("-L -n").out())
        .contains("sh (sh-port)")
        .containsPattern("10\\.0\\.0\\.1:8080 +FullNat 3 ")
        .containsPattern("10\\.0\\.0\\.2:80 +Masq +1 ");
  }

  @Test
  void localAddressesComeAndGoAndOutliveAnEdit() {
    run("-A " + SERVICE + " -s rr");
    assertThat(run("-P " + SERVICE + " -z 10.0.0.201 -F dpdk0").exitCode()).isZero();
    assertThat(run("--add-laddr " + SERVICE + " --laddr 10.0.0.202").exitCode()).isZero();
    assertThat(run("-P " + SERVICE + " -z 10.0.0.202").err()).contains("already exists");
    run("-E " + SERVICE + " -s wrr");
    assertThat(run("-G " + SERVICE).out()).contains("192.0.2.50:80", "10.0.0.201", "10.0.0.202");
    assertThat(run("-Q " + SERVICE + " -z 10.0.0.201").exitCode()).isZero();
    assertThat(run("-G").out()).doesNotContain("10.0.0.201").contains("10.0.0.202");
  }

  @Test
  void whatIsSavedIsRestored() {
    run("-A " + SERVICE + " -s rr");
    run("-P " + SERVICE + " -z 10.0.0.201");
    run("-a " + SERVICE + " -r 10.0.0.1:8080 -b");
    String saved = run("-S -n").out();
    var other = new MemoryTable();
    assertThat(Run.of(other, List.of("-R"), saved).exitCode()).isZero();
    assertThat(Run.of(other, List.of("-S", "-n")).out()).isEqualTo(saved);
    assertThat(saved).contains("-r 10.0.0.1:8080 -b -w 1");
  }
}
