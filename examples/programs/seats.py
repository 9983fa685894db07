"""Sells a seat with Django. It knows only DATABASE_URL. Usage: seats.py migrate|buy|buy-locked"""

import os
import sys
from urllib.parse import urlparse

import django
from django.conf import settings
from django.db import connection, models, transaction

url = urlparse(os.environ["DATABASE_URL"])
address = {"NAME": url.path[1:], "USER": url.username, "HOST": url.hostname, "PORT": url.port}
settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **address}}, TIME_ZONE="UTC")
django.setup()


class Show(models.Model):
    id = models.IntegerField(primary_key=True)
    sold = models.IntegerField(default=0)

    class Meta:
        app_label = "shop"


if sys.argv[1] == "migrate":
    with connection.schema_editor() as editor:
        editor.create_model(Show)
    Show.objects.create(id=1)
else:
    shows = Show.objects.select_for_update() if sys.argv[1] == "buy-locked" else Show.objects
    with transaction.atomic():
        show = shows.get(id=1)
        show.sold += 1
        show.save()
