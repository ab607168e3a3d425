/**
 * The configuration records for health checks. {@link Checker} has one record for each kind of
 * check, and {@link CheckerPairing} matches checks across a reload. {@link WeightReport} holds what
 * a server reports about itself.
 */
@NullMarked
package dev.sluice.config.model.check;

import org.jspecify.annotations.NullMarked;
