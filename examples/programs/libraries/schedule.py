"""One round of django-q's scheduler, as each cluster runs it. Usage: schedule.py VERSION migrate|round"""

import os
import sys

sys.path[:0] = [f"packages/{sys.argv[1]}", "packages/django"]

import django  # noqa: E402
from django.conf import settings  # noqa: E402

# libpq takes the rest of the address from PGHOST, PGPORT and PGUSER.
database = {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}
settings.configure(
    DATABASES={"default": database}, INSTALLED_APPS=["django_q"], Q_CLUSTER={"orm": "default"}, SECRET_KEY="example"
)
django.setup()

if sys.argv[2] == "migrate":
    from django.core.management import call_command
    from django_q.models import Schedule

    call_command("migrate")
    Schedule.objects.create(func="time.time", schedule_type=Schedule.DAILY, next_run="2029-12-31 12:00")
else:
    from django_q.cluster import scheduler

    scheduler()
