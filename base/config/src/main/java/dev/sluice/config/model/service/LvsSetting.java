package dev.sluice.config.model.service;

import dev.sluice.config.model.keyword.SetBy;

/**
 * A line of {@code lvs_settings}: one of the kernel's {@code net.ipv4.vs.*}, or a timeout. The
 * second number of {@code sync_threshold} is {@code sync_period}.
 */
public record LvsSetting(String name, @SetBy("") int value) {}
