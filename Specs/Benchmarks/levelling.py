"""Decides whether a series levels off. Run it to check that on planted series."""
import random
import statistics
from typing import NamedTuple

SAMPLES_MIN = 24


class Slack(NamedTuple):
    """A series may rise by this share of its level, or by this amount if that is more."""
    share: float
    amount: float


def levels(series):
    """The medians of the last three quarters. The first fills caches, logs and retentions."""
    if len(series) < SAMPLES_MIN:
        raise ValueError(f"{len(series)} samples are too few to judge; {SAMPLES_MIN} are needed")
    return [statistics.median(series[len(series) * part // 4:len(series) * (part + 1) // 4]) for part in (1, 2, 3)]


def levels_off(series, slack):
    """False if it has risen by more than the slack, and has not stopped: one step to a new level is no leak."""
    early, middle, late = levels(series)
    allowed = max(slack.share * early, slack.amount)
    return late - early <= allowed or late - middle <= allowed / 4


def check_planted_series():
    """Raises AssertionError if a verdict is wrong. Each series is an hour of samples, with noise and spikes."""
    planted = {
        "a constant": (True, lambda at: 100),
        "a warm-up": (True, lambda at: 100 * min(1, at / 150)),
        "a sawtooth": (True, lambda at: 70 + at % 20 * 3),
        "one step": (True, lambda at: 100 + 30 * (at > 340)),
        "a steady leak": (False, lambda at: 100 + at / 20),
        "a leak at each fault": (False, lambda at: 100 + at // 12),
        "a leak under a sawtooth": (False, lambda at: 70 + at % 20 * 3 + at / 15),
        "a leak that starts late": (False, lambda at: 100 + max(0, at - 500) / 5),
        "a leak that slows down": (False, lambda at: 50 + 3 * at ** 0.5),
    }
    for name, (expected, value_at) in planted.items():
        for seed in range(20):
            noise = random.Random(seed)
            series = [value_at(at) + noise.gauss(0, 3) + 300 * (noise.random() < 0.05) for at in range(720)]
            if levels_off(series, Slack(0.1, 0)) != expected:
                raise AssertionError(f"{name} with seed {seed} is judged to {'grow' if expected else 'level off'}")


if __name__ == "__main__":
    check_planted_series()
