"""Moments as nanoseconds since 1970, and times of day as nanoseconds since midnight, to and from DuckDB's texts.

Python's own types have neither nanoseconds, nor infinities, nor years outside 1 to 9999.
"""

import math
import re
from datetime import date, timedelta

MILLISECOND = 10 ** 6
SECOND = 1000 * MILLISECOND
DAY = 86_400 * SECOND

EPOCH = date(1970, 1, 1)
CYCLE_YEARS, CYCLE_DAYS = 400, 146_097  # after which the calendar repeats
INFINITIES = {math.inf: "infinity", -math.inf: "-infinity"}


def parse_time(text):
    hours, minutes, seconds, fraction, zone = re.fullmatch(r"(\d+):(\d+):(\d+)\.?(\d*)([-+].*)?", text).groups()
    offset = sum(int(zone[0] + part) * unit for part, unit in zip(zone[1:].split(":"), (3600, 60, 1))) if zone else 0
    return (int(hours) * 3600 + int(minutes) * 60 + int(seconds) - offset) * SECOND + int(fraction.ljust(9, "0"))


def show_time(time):
    seconds, fraction = divmod(time, SECOND)
    return f"{seconds // 3600:02}:{seconds // 60 % 60:02}:{seconds % 60:02}" + f".{fraction:09}".rstrip(".0")


def parse_moment(text):
    if text in INFINITIES.values():
        return float(text)
    year, month, day, era, time = re.fullmatch(r"(\d+)-(\d+)-(\d+)( \(BC\))? ?(.*)", text).groups()
    cycles, years = divmod((1 - int(year) if era else int(year)) - EPOCH.year, CYCLE_YEARS)
    days = cycles * CYCLE_DAYS + (date(EPOCH.year + years, int(month), int(day)) - EPOCH).days
    return days * DAY + (parse_time(time) if time else 0)


def show_date(moment):
    if moment in INFINITIES:
        return INFINITIES[moment]
    cycles, days = divmod(moment // DAY, CYCLE_DAYS)
    day = EPOCH + timedelta(days)
    year = day.year + cycles * CYCLE_YEARS
    return f"{year:04}-{day:%m-%d}" if year > 0 else f"{1 - year:04}-{day:%m-%d} (BC)"


def show_moment(moment, zone=""):
    return INFINITIES.get(moment) or f"{show_date(moment)} {show_time(moment % DAY)}{zone}"


def start_of_day(moment):
    return moment if moment in INFINITIES else moment - moment % DAY
