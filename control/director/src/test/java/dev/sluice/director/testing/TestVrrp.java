package dev.sluice.director.testing;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** VRRP instances that all have one state, and whose offers are taken at once. */
final class TestVrrp {
  private List<VrrpInstance> configured = List.of();
  private VrrpState state = VrrpState.BACKUP;
  private @Nullable Instant standsBackSince;
  private long revision;
  private long contests;
  private long terms;
  private long recoveries;
  private boolean onlyCopies;

  boolean isMaster() {
    return state == VrrpState.MASTER;
  }

  DirectorInput configure(DirectorEffect.ConfigureVrrp effect) {
    configured = effect.configuration().vrrpInstances();
    revision = effect.revision();
    return become(state);
  }

  DirectorInput move(DirectorEffect.MoveInstances effect, VrrpTakeoverHolds holds, Instant now) {
    revision = effect.revision();
    standsBackSince = effect.move() == DirectorEffect.MoveInstances.Move.LEAVE ? now : null;
    boolean preempts =
        effect.move() == DirectorEffect.MoveInstances.Move.COME_BACK
            && holds.unforwardedAddresses().isEmpty();
    return become(preempts ? VrrpState.MASTER : VrrpState.BACKUP);
  }

  DirectorInput receiveOnlyCopies(boolean only) {
    onlyCopies = only;
    return become(state);
  }

  DirectorInput win() {
    contests++;
    return become(VrrpState.MASTER);
  }

  DirectorInput become(VrrpState next) {
    terms += next == VrrpState.MASTER && state != next ? 1 : 0;
    recoveries += state == VrrpState.FAULT && state != next ? 1 : 0;
    state = next;
    return new DirectorInput.Vrrp(
        new VrrpStatus(configured.stream().map(this::status).toList(), contests, revision));
  }

  private VrrpStatus.Instance status(VrrpInstance of) {
    return new VrrpStatus.Instance(
        of.name(),
        null,
        of.virtualRouterId(),
        "eth0",
        state,
        of.election().priority(),
        of.held().addresses().stream().map(VirtualAddress::address).toList(),
        List.of(),
        Blocks.ip(isMaster() ? "192.0.2.1" : "192.0.2.2"),
        isMaster() ? of.election().priority() : 100,
        Duration.ofSeconds(1),
        standsBackSince,
        false,
        terms,
        recoveries,
        onlyCopies);
  }
}
