package dev.sluice.lab.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabExtension;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.Requirements;
import dev.sluice.lab.VirtualSwitch;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Devices that come later ({@code dynamic_interfaces}), go and come back. */
@Tag("netns")
@Execution(ExecutionMode.CONCURRENT)
@ExtendWith(LabExtension.class)
@Tag("rest")
class DynamicInterfaceTest {
  private static final String VIP = "10.90.0.100";

  private static String configuration(String more) {
    return """
    global_defs {
      dynamic_interfaces allow_if_changes
    }
    vrrp_instance web {
      interface late0
      virtual_router_id 51
      version 3
      advert_int 0.2
      virtual_ipaddress {
        %s/24
      }
      %s
    }
    """
        .formatted(VIP, more);
  }

  /** A host, and the segment that it will join. */
  private record Place(Lab lab, VirtualSwitch segment, LabHost host, LabDirector director) {
    static Place of(Lab lab) {
      LabHost host = lab.host("one");
      return new Place(
          lab,
          lab.segment("lan"),
          host,
          LabDirector.of(host, Requirements.sluice(), configuration("")).start());
    }

    void await(String what, BooleanSupplier condition) {
      Await.until(
          what,
          Lab.AWAIT_TIMEOUT,
          condition,
          () -> director.vrrp("web") + "\n" + host.ip("addr") + lab.logs(40));
    }

    void awaitState(String state) {
      await(state, () -> director.vrrpState("web").equals(state));
    }

    void awaitMaster() {
      await("MASTER", () -> director.vrrpState("web").equals("MASTER") && host.holds(VIP));
    }

    void plug() {
      segment.join(host, "late0", "10.90.0.1/24");
    }

    String faults() {
      return director.vrrp("web").get("faults").items().toString();
    }
  }

  @Test
  void aDeviceThatComesLaterGoesAndComesBack(Lab lab) {
    Place at = Place.of(lab);
    at.awaitState("FAULT");
    assertThat(at.faults()).contains("interface late0 does not exist");
    at.plug();
    at.awaitMaster();
    at.host.ip("link", "delete", "late0");
    at.awaitState("FAULT");
    assertThat(at.faults()).contains("interface late0 does not exist");
    at.plug();
    at.awaitMaster();
    // The socket is the new device's: another router hears us, and stays BACKUP.
    LabHost second = at.segment.join(lab.host("two"), "late0", "10.90.0.2/24");
    LabDirector other =
        LabDirector.of(
                second, Requirements.sluice(), configuration("priority 50\ndown_timer_adverts 20"))
            .start();
    at.await(
        "the other to hear it", () -> other.vrrp("web").get("master").text().equals("10.90.0.1"));
    assertThat(second.holds(VIP)).isFalse();
  }

  /**
   * A driver that is loaded again takes seconds: a server can be drained without waiting for it.
   */
  @Test
  @Tag("long")
  void aReloadCountsWhileADeviceIsAway(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    LabHost host = lan.join(lab.host("one"), "late0", "10.90.0.1/24");
    String plain = configuration("").replaceAll("(?s)^global_defs.*?}\n", "");
    LabDirector director = LabDirector.of(host, Requirements.sluice(), plain).start();
    Place at = new Place(lab, lan, host, director);
    at.awaitMaster();
    host.ip("link", "delete", "late0");
    at.awaitState("FAULT");
    director.configure(plain.replace(VIP, "10.90.0.101"));
    assertThat(director.runCommand("reload").status()).isZero();
    at.plug();
    at.await("the new address", () -> host.holds("10.90.0.101"));
    assertThat(host.holds(VIP)).isFalse();
    // One that was never there is a typing error, and would take the address away.
    director.configure(plain.replace("late0", "lat0"));
    assertThat(director.runCommand("reload").status()).isEqualTo(1);
    assertThat(host.holds("10.90.0.101")).isTrue();
  }
}
