// A line through the values of the last hour, and what stands at its axes.

/**
 * The path of a line in a picture that is a hundred high, and one wide for each step.
 * @param {number[]} values
 * @param {number} top the value at the upper edge
 */
export const curve = (values, top) =>
  `M${values.map((value, step) => `${step} ${Math.round(1000 - (value / top) * 1000) / 10}`).join("L")}`;

/**
 * Round numbers from 0 up to a value: two or more, four at most.
 * @param {number} most
 */
export function marks(most) {
  const power = 10 ** Math.floor(Math.log10(most));
  const step = [0.5, 1, 2, 5].map((one) => one * power).find((one) => most / one < 4) ?? most;
  return Array.from({ length: Math.floor(most / step) + 1 }, (_, i) => i * step);
}
