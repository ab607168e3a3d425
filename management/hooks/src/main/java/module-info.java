/**
 * Connects sluice to the operator's own programs: notify scripts, notify pipes and email alerts,
 * and the scripts, files and processes that VRRP tracks.
 */
module dev.sluice.hooks {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.director;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;
  // Only the daemon loads the mail library. Other commands start without it.
  requires static jakarta.mail;

  exports dev.sluice.hooks.notify;
  exports dev.sluice.hooks.script;
  exports dev.sluice.hooks.track;
}
