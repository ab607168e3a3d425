/** Notify scripts, pipes and mail; scripts; trackers of files and processes. */
module dev.sluice.hooks {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.director;
  requires transitive dev.sluice.linux;
  requires transitive dev.sluice.lvs;
  requires transitive dev.sluice.vrrp;
  requires static transitive org.jspecify;
  requires static jakarta.mail; // the daemon adds it: a command starts without

  exports dev.sluice.hooks.notify;
  exports dev.sluice.hooks.script;
  exports dev.sluice.hooks.track;
}
