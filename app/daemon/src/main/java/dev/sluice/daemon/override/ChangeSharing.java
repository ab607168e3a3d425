package dev.sluice.daemon.override;

import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.override.ChangeRecorder;
import dev.sluice.director.override.ChangeScope;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.sync.SharedChange.Item;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Takes a command's changes to the director, which shares them, and waits for the peers. */
public final class ChangeSharing {
  private final DirectorLoop director;
  private final Map<Long, CompletableFuture<Optional<List<PeerResult>>>> waiting = new HashMap<>();
  private long numbers;

  /** Begins without a command. */
  public ChangeSharing(DirectorLoop director) {
    this.director = director;
  }

  /** Begins a command; from any thread. */
  public Command begin(ServiceChanges wanted) {
    return new Command(wanted);
  }

  /** Takes the director's answer; on the core thread. */
  public void answer(Effect.ChangeShared answer) {
    Objects.requireNonNull(waiting.remove(answer.number()))
        .complete(Optional.ofNullable(answer.peers()));
  }

  /** One request. All but {@link #await} happens on the core thread. */
  public final class Command implements OverrideKeeper.Editor {
    private final ServiceChanges wanted;
    private CompletableFuture<Optional<List<PeerResult>>> peers =
        CompletableFuture.completedFuture(Optional.empty());
    private Map<Item, @Nullable String> values = Map.of();

    private Command(ServiceChanges wanted) {
      this.wanted = wanted;
    }

    private ChangeScope scope() {
      ChangeScope scope = director.view().changeScope();
      return wanted.staysHere() ? scope.local() : scope;
    }

    @Override
    public Overrides edit(
        Overrides before,
        List<ServiceChange> changes,
        Map<VirtualServer.Key, VirtualServer> file,
        Function<String, VirtualServer> reader,
        Instant now) {
      ChangeRecorder.Result result =
          ChangeRecorder.change(before, changes, scope(), file, reader, now);
      values = result.values();
      return result.overrides();
    }

    /** Shares the changes if they were made. The director must not have run since they were. */
    public void end(ServiceChangesAnswer made, String by) {
      boolean shared = scope().shared();
      if (made.refused() != null || (!shared && (made.dryRun() || values.isEmpty()))) {
        return;
      }
      peers = new CompletableFuture<>();
      if (made.dryRun()) {
        peers.complete(Optional.of(director.view().recipients(values.keySet())));
      } else {
        waiting.put(++numbers, peers);
        director.run(new Input.Edited(numbers, values, by, wanted.staysHere()));
      }
    }

    /** Waits for the peers, and adds their results; from any thread but the core's. */
    public ServiceChangesAnswer await(ServiceChangesAnswer made) {
      return CoreThread.await(peers, CoreThread.CHANGE_MILLIS).map(made::withPeers).orElse(made);
    }
  }
}
