/**
 * The keepalived language: text in, immutable records and diagnostics out. No I/O but reading
 * files.
 */
module dev.sluice.config {
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.config;
  exports dev.sluice.config.diff;
  exports dev.sluice.config.model;
  exports dev.sluice.config.model.address;
  exports dev.sluice.config.model.check;
  exports dev.sluice.config.model.forwarding;
  exports dev.sluice.config.model.global;
  exports dev.sluice.config.model.keyword;
  exports dev.sluice.config.model.script;
  exports dev.sluice.config.model.service;
  exports dev.sluice.config.model.track;
  exports dev.sluice.config.model.vrrp;
  exports dev.sluice.config.pem;
  exports dev.sluice.config.reference;
}
