/**
 * Signs that clients are not served although checks pass: judged from what a plane counts. Pure.
 */
@NullMarked
package dev.sluice.lvs.symptom;

import org.jspecify.annotations.NullMarked;
