package dev.sluice.sim.cluster;

import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.director.port.Input;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The text of a machine's file, as a number. Only stories with rollouts give it one. */
public final class InstalledText {
  private final Machine machine;
  private Input.@Nullable FilesInstalled installed;

  InstalledText(Machine machine) {
    this.machine = machine;
  }

  /** Replaces the file, and has a running daemon read it. */
  public void install(long text, List<Member> members) {
    var written = new Revision.Text(text, text, nowMillis());
    installed = new Input.FilesInstalled(written, members.get(machine.index()), members);
    send(installed);
  }

  /** Ends a rollout. */
  public void revise(Revision rollout) {
    send(new Input.RolledOut(rollout));
  }

  /** The running daemon stops reporting its revision, like a version without them. */
  public void hideFromPeers() {
    send(new Input.FilesInstalled(Revision.NONE.text(), null, List.of()));
  }

  /** 0: it has none. */
  public long number() {
    return installed == null ? 0 : installed.text().bytes();
  }

  /** The machine's wall clock. */
  public long nowMillis() {
    return machine.clock.moment().epochMillis();
  }

  void restore(DirectorThread director) {
    if (installed != null) {
      director.send(new Input.RevisionsRestored(machine.files.restoreRevisions()));
      director.send(installed);
    }
  }

  private void send(Input fact) {
    Daemon daemon = machine.daemon();
    if (daemon != null) {
      daemon.director.send(fact);
    }
  }
}
