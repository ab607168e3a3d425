package dev.sluice.director.plane;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.TestDirector;
import org.junit.jupiter.api.Test;

/** Native XDP resets links, which must not happen under a running instance. */
class NativeXdpStartTest {
  private static final String INSTANCE =
      "vrrp_instance web {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n192.0.2.10\n}\n}\n";
  private static final String XDP = "lvs_settings {\nnative_xdp eth1 eth0\n}\n";

  @Test
  void vrrpStartsAfterThePlaneIsAttachedEvenWithoutServices() {
    var director = new TestDirector();
    director.opensPlane = false;
    director.configure(INSTANCE + XDP).pass(5000);
    assertThat(director.last(DirectorEffect.ConfigurePlane.class).spec().nativeXdp())
        .containsExactly("eth0", "eth1");
    director.give(new DirectorInput.PlaneOpened(false));
    assertThat(director.all(DirectorEffect.class).stream().map(e -> e.getClass().getSimpleName()))
        .containsSubsequence("OpenPlane", "ApplyTable", "ConfigureVrrp")
        .containsOnlyOnce("ConfigureVrrp");
  }

  @Test
  void aReloadStartsVrrpOnAnotherInterfaceAfterThePlaneIsAttached() {
    var director = TestDirector.of(INSTANCE);
    director.opensPlane = false;
    director.forget();
    String second = INSTANCE.replace("web", "db").replace("eth0", "eth1").replace(".10", ".11");
    director.configure(INSTANCE + second + XDP).pass(5000);
    director.give(new DirectorInput.PlaneOpened(false));
    assertThat(director.all(DirectorEffect.class).stream().map(e -> e.getClass().getSimpleName()))
        .containsSubsequence("OpenPlane", "ApplyTable", "ConfigureVrrp")
        .containsOnlyOnce("ConfigureVrrp");
  }

  @Test
  void aReloadOfRunningInstancesDoesNotWait() {
    var director = TestDirector.of(INSTANCE);
    director.opensPlane = false;
    director.forget();
    director.configure(INSTANCE + XDP);
    assertThat(director.all(DirectorEffect.ConfigureVrrp.class)).hasSize(1);
  }
}
