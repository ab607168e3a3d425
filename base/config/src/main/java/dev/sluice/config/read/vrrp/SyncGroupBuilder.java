package dev.sluice.config.read.vrrp;

import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.track.Trackers;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_sync_group} while it is read. */
public final class SyncGroupBuilder {
  final String name;
  final TextSpan at;
  public final List<Word> members = new ArrayList<>();
  final Trackers trackers;
  public boolean trackingWeight;
  final NotifyBuilder notify = new NotifyBuilder();
  @Nullable Boolean notifyPriorityChanges;
  @Nullable Boolean smtpAlert;

  SyncGroupBuilder(ConfigurationBuilder config, String name, TextSpan at) {
    this.trackers = new Trackers(config, name);
    this.name = name;
    this.at = at;
  }
}
